// TextEncoder, TextDecoder, URLSearchParams, URL and crypto. native has the functions of web.rs.
(native => {
  'use strict'
  const define = (object, name, value) =>
    Object.defineProperty(object, name, { value, writable: true, configurable: true })
  const toText = value => `${value}`.toWellFormed()
  const isBytes = value => value instanceof ArrayBuffer || ArrayBuffer.isView(value)

  // Returns a view of the same memory.
  const toBytes = value => {
    if (!isBytes(value)) {
      throw new TypeError('the data must be an ArrayBuffer, a typed array or a DataView: ' +
        'convert a string with new TextEncoder().encode(text)')
    }
    return new Uint8Array(value.buffer ?? value, value.byteOffset, value.byteLength)
  }

  const need = (given, count) => {
    if (given.length < count) throw new TypeError(`the function needs ${count === 1 ? 'an argument' : 'two arguments'}`)
  }

  class TextEncoder {
    get encoding() { return 'utf-8' }
    encode(text = '') { return native.encode(toText(text)) }
    encodeInto(text, target) {
      if (typeof text !== 'string' || !(target instanceof Uint8Array)) {
        throw new TypeError('encodeInto needs a string and a Uint8Array')
      }
      let bytes = native.encode(toText(text.slice(0, target.length + 1))).subarray(0, target.length)
      bytes = bytes.subarray(0, bytes.length - native.unfinished(bytes))
      target.set(bytes)
      return { read: native.decode(bytes, false).length, written: bytes.length }
    }
  }

  class TextDecoder {
    #fatal
    #ignoreBOM
    #rest = [] // the start of a character at the end of the last chunk of a stream
    #started = false // whether the stream has had a character
    constructor(label = 'utf-8', options) {
      if (!/^\s*(utf-?8|unicode-1-1-utf-8)\s*$/i.test(label)) {
        throw new RangeError(`the encoding ${label} is not available in scripts (use utf-8)`)
      }
      this.#fatal = Boolean(options?.fatal)
      this.#ignoreBOM = Boolean(options?.ignoreBOM)
    }
    get encoding() { return 'utf-8' }
    get fatal() { return this.#fatal }
    get ignoreBOM() { return this.#ignoreBOM }
    decode(data = new Uint8Array(), options) {
      const chunk = toBytes(data)
      const bytes = new Uint8Array(this.#rest.length + chunk.length)
      bytes.set(this.#rest)
      bytes.set(chunk, this.#rest.length)
      const end = bytes.length - (options?.stream ? native.unfinished(bytes) : 0)
      const text = native.decode(bytes.subarray(0, end), this.#fatal)
      const keepBOM = this.#ignoreBOM || this.#started
      const continues = Boolean(options?.stream) && text !== undefined
      this.#rest = continues ? bytes.slice(end) : []
      this.#started = continues && (this.#started || end > 0)
      if (text === undefined) throw new TypeError('the data is not valid UTF-8')
      return !keepBOM && text[0] === '\ufeff' ? text.slice(1) : text
    }
  }

  // These give URL access to the private fields of its searchParams.
  let setQuery, watch

  class URLSearchParams {
    #pairs = []
    #changed
    static {
      setQuery = (params, query) => { params.#pairs = native.parseForm(query[0] === '?' ? query.slice(1) : query) }
      watch = (params, changed) => { params.#changed = changed }
    }
    constructor(init) {
      if (Object(init) !== init) return void setQuery(this, toText(init ?? ''))
      for (const entry of init[Symbol.iterator] ? init : Object.entries(init)) {
        const pair = entry?.[Symbol.iterator] && typeof entry !== 'string' ? Array.from(entry, toText) : []
        if (pair.length !== 2) throw new TypeError('each entry of URLSearchParams must be a pair of name and value')
        this.#pairs.push(pair)
      }
    }
    // Returns a function that reports whether a pair has the name, and the value if there is one.
    #matcher(given, value) {
      need(given, 1)
      const name = toText(given[0])
      if (value !== undefined) value = toText(value)
      return pair => pair[0] === name && (value === undefined || pair[1] === value)
    }
    get size() { return this.#pairs.length }
    get(name) { return this.#pairs.find(this.#matcher(arguments))?.[1] ?? null }
    getAll(name) { return this.#pairs.filter(this.#matcher(arguments)).map(pair => pair[1]) }
    has(name, value) { return this.#pairs.some(this.#matcher(arguments, value)) }
    append(name, value) {
      need(arguments, 2)
      this.#pairs.push([toText(name), toText(value)])
      this.#changed?.()
    }
    set(name, value) {
      need(arguments, 2)
      const matches = this.#matcher(arguments)
      const first = this.#pairs.find(matches)
      if (first) {
        first[1] = toText(value)
        this.#pairs = this.#pairs.filter(pair => pair === first || !matches(pair))
      } else {
        this.#pairs.push([toText(name), toText(value)])
      }
      this.#changed?.()
    }
    delete(name, value) {
      const matches = this.#matcher(arguments, value)
      this.#pairs = this.#pairs.filter(pair => !matches(pair))
      this.#changed?.()
    }
    sort() {
      this.#pairs.sort((a, b) => a[0] < b[0] ? -1 : Number(a[0] > b[0]))
      this.#changed?.()
    }
    // An iterator sees changes that are made while it runs.
    * entries() { for (let i = 0; i < this.#pairs.length; i++) yield [...this.#pairs[i]] }
    * keys() { for (const [name] of this.entries()) yield name }
    * values() { for (const [, value] of this.entries()) yield value }
    forEach(visit, self) { for (const [name, value] of this.entries()) visit.call(self, value, name, this) }
    toString() { return this.#pairs.map(pair => pair.map(native.escapeForm).join('=')).join('&') }
  }
  define(URLSearchParams.prototype, Symbol.iterator, URLSearchParams.prototype.entries)

  const parts = 'href protocol username password host hostname port pathname search hash origin'.split(' ')
  const parseURL = (text, base) => native.parseURL(toText(text), base === undefined ? base : toText(base))
  const invalidURL = input => Object.assign(new TypeError('Invalid URL'), { code: 'ERR_INVALID_URL', input })

  class URL {
    #parts
    #params
    #stale = false // whether #params has changed since #parts was made
    constructor(text, base) {
      this.#parts = parseURL(text, base)
      if (!this.#parts) throw invalidURL(text)
    }
    static canParse(text, base) {
      need(arguments, 1)
      return parseURL(text, base) !== undefined
    }
    static parse(text, base) { return parseURL(text, base) ? new URL(text, base) : null }
    static {
      parts.forEach((name, i) => Object.defineProperty(this.prototype, name, {
        get() { return this.#current()[i] },
        set: name === 'origin' ? undefined : function (value) { this.#set(name, toText(value)) },
        enumerable: true,
        configurable: true,
      }))
    }
    #current() {
      if (this.#stale) this.#parts = native.changeURL(this.#parts[0], 'search', `${this.#params}`)
      this.#stale = false
      return this.#parts
    }
    #set(name, value) {
      const [href] = this.#current()
      const changed = name === 'href' ? parseURL(value) : native.changeURL(href, name, value)
      if (!changed) throw invalidURL(value)
      this.#parts = changed
      if (this.#params && (name === 'href' || name === 'search')) setQuery(this.#params, this.search)
    }
    get searchParams() {
      if (!this.#params) watch(this.#params = new URLSearchParams(this.search), () => { this.#stale = true })
      return this.#params
    }
    toString() { return this.href }
    toJSON() { return this.href }
  }

  const unsupported = (what, remedy) =>
    new DOMException(`${what} is not available in scripts (use ${remedy})`, 'NotSupportedError')
  const nameOf = algorithm => `${algorithm?.name ?? algorithm}`.toUpperCase()
  const hashName = algorithm => {
    const name = nameOf(algorithm)
    if (/^SHA-(1|256|384|512)$/.test(name)) return name
    throw unsupported(`the hash ${name}`, 'SHA-1, SHA-256, SHA-384 or SHA-512')
  }
  const hashNumber = name => Number(name.slice('SHA-'.length))
  const digest = (hash, key, data) => native.digest(hashNumber(hash), key, toBytes(data))
  const hashOf = (name, algorithm) => {
    if (!algorithm.hash) throw new TypeError(`the algorithm needs a hash, as in {name: '${name}', hash: 'SHA-256'}`)
    return hashName(algorithm.hash)
  }

  const signingNames = ['HMAC', 'RSASSA-PKCS1-v1_5', 'RSA-PSS', 'ECDSA', 'Ed25519']
  const signingName = algorithm => {
    const given = nameOf(algorithm)
    const name = signingNames.find(known => known.toUpperCase() === given)
    if (!name) throw unsupported(`the algorithm ${given}`, `one of ${signingNames.join(', ')}`)
    return name
  }

  // What a script can't read or change of each CryptoKey. material has the imported bytes.
  const keys = new WeakMap()
  class CryptoKey {
    constructor() { throw new TypeError('make a CryptoKey with crypto.subtle.importKey') }
    get type() { return keys.get(this).type }
    get extractable() { return keys.get(this).extractable }
    get usages() { return [...keys.get(this).usages] }
    get algorithm() {
      const { name, hash, details } = keys.get(this)
      return hash ? { name, hash: { name: hash }, ...details } : { name, ...details }
    }
  }

  const { stringify } = JSON
  const noBytes = new Uint8Array()

  // The host does all work with public and private keys. It keeps none, so each request brings its key.
  const askHost = (request, { name, format, namedCurve, material }, data = noBytes, signature = noBytes) => {
    const json = stringify({ __proto__: null, ...request, name, format, namedCurve })
    const answer = native.subtle(json, material, data, signature)
    if (!answer.error) return answer
    throw new DOMException(answer.error, request.operation === 'import' ? 'DataError' : 'OperationError')
  }

  const needJWK = data => {
    if (typeof data?.kty !== 'string') throw new TypeError('a key in the format jwk must be an object with kty')
    return data
  }

  const importSecret = (format, data, algorithm) => {
    if (format !== 'raw' && format !== 'jwk') throw unsupported(`the key format ${format} for HMAC`, 'raw or jwk')
    const hash = hashOf('HMAC', algorithm)
    const material = format === 'raw'
      ? toBytes(data).slice()
      : Uint8Array.fromBase64(needJWK(data).k ?? '', { alphabet: 'base64url' })

    const length = material.length * 8
    if (!length) throw new DOMException('the key is empty', 'DataError')
    if ((algorithm.length ?? length) !== length) {
      throw new DOMException("the algorithm's length is not the number of bits in the key", 'DataError')
    }
    return { name: 'HMAC', type: 'secret', hash, material, details: { length } }
  }

  const importAsymmetric = (name, format, data, algorithm) => {
    if (!['pkcs8', 'spki', 'jwk', 'raw'].includes(format)) {
      throw unsupported(`the key format ${format}`, 'pkcs8, spki, jwk or raw')
    }
    if (typeof data === 'string' && format !== 'jwk') {
      throw new TypeError('the key must be bytes: pass the text between the BEGIN and END lines of a PEM file to ' +
        'Uint8Array.fromBase64')
    }
    const material = format === 'jwk' ? native.encode(stringify(needJWK(data))) : toBytes(data).slice()
    const key = { name, format, material }

    const isRSA = name.startsWith('RSA')
    if (isRSA) key.hash = hashOf(name, algorithm)
    if (name === 'ECDSA') {
      key.namedCurve = algorithm.namedCurve
      if (!key.namedCurve) {
        throw new TypeError("the algorithm needs a curve, as in {name: 'ECDSA', namedCurve: 'P-256'}")
      }
      if (!['P-256', 'P-384', 'P-521'].includes(key.namedCurve)) {
        throw unsupported(`the curve ${key.namedCurve}`, 'P-256, P-384 or P-521')
      }
      key.details = { namedCurve: key.namedCurve }
    }

    const { type, modulusLength, publicExponent } = askHost({ operation: 'import' }, key)
    key.type = type
    if (isRSA) key.details = { modulusLength, publicExponent: Uint8Array.fromBase64(publicExponent) }
    return key
  }

  const usagesOfType = { secret: ['sign', 'verify'], private: ['sign'], public: ['verify'] }
  const checkUsages = (type, usages) => {
    const allowed = usagesOfType[type]
    const needsMore = !usages.length && type !== 'public'
    if (!needsMore && usages.every(usage => allowed.includes(usage))) return

    const choices = type === 'secret' ? "['sign'], ['verify'] or both" : `['${allowed}'], because it is a ${type} key`
    throw new DOMException(`the usages of the key must be ${choices}`, 'SyntaxError')
  }

  // Returns the entry of keys for a CryptoKey that allows the operation.
  const keyFor = (operation, algorithm, cryptoKey) => {
    const name = signingName(algorithm)
    const key = keys.get(cryptoKey)
    if (!key) throw new TypeError('the key must be the result of await crypto.subtle.importKey(…)')
    if (key.name !== name) throw new DOMException(`the key is for ${key.name}, not ${name}`, 'InvalidAccessError')
    if (!key.usages.includes(operation)) {
      throw new DOMException(`the key's usages don't include ${operation}`, 'InvalidAccessError')
    }
    return key
  }

  const requestFor = (operation, algorithm, key) => {
    const hash = key.name === 'ECDSA' ? hashOf(key.name, algorithm) : key.hash
    const request = { operation, hash: hash && hashNumber(hash) }
    if (key.name !== 'RSA-PSS') return request

    const saltLength = Number(algorithm.saltLength)
    if (!Number.isSafeInteger(saltLength)) {
      throw new TypeError("the algorithm needs a saltLength in bytes, as in {name: 'RSA-PSS', saltLength: 32}")
    }
    return { ...request, saltLength }
  }

  class SubtleCrypto {
    async digest(algorithm, data) { return digest(hashName(algorithm), undefined, data).buffer }
    async importKey(format, data, algorithm, extractable, usages) {
      const name = signingName(algorithm)
      const key = name === 'HMAC'
        ? importSecret(format, data, algorithm)
        : importAsymmetric(name, format, data, algorithm)
      key.extractable = Boolean(extractable)
      key.usages = [...new Set(usages)]
      checkUsages(key.type, key.usages)

      const cryptoKey = Object.create(CryptoKey.prototype)
      keys.set(cryptoKey, key)
      return cryptoKey
    }
    async sign(algorithm, cryptoKey, data) {
      const key = keyFor('sign', algorithm, cryptoKey)
      if (key.name === 'HMAC') return digest(key.hash, key.material, data).buffer

      const { signature } = askHost(requestFor('sign', algorithm, key), key, toBytes(data))
      return Uint8Array.fromBase64(signature).buffer
    }
    async verify(algorithm, cryptoKey, signature, data) {
      const key = keyFor('verify', algorithm, cryptoKey)
      if (key.name === 'HMAC') return digest(key.hash, key.material, data).toHex() === toBytes(signature).toHex()

      return askHost(requestFor('verify', algorithm, key), key, toBytes(data), toBytes(signature)).valid === true
    }
  }
  for (const name of 'encrypt decrypt generateKey exportKey deriveKey deriveBits wrapKey unwrapKey'.split(' ')) {
    define(SubtleCrypto.prototype, name, async () => {
      throw unsupported(`crypto.subtle.${name}`, 'digest, importKey, sign or verify')
    })
  }

  const subtle = new SubtleCrypto()
  class Crypto {
    get subtle() { return subtle }
    getRandomValues(array) {
      if (!ArrayBuffer.isView(array) || !/int/i.test(array[Symbol.toStringTag])) {
        throw new DOMException('getRandomValues needs an array of integers, such as a Uint8Array', 'TypeMismatchError')
      }
      if (array.byteLength > 65536) {
        throw new DOMException('getRandomValues fills at most 65,536 bytes', 'QuotaExceededError')
      }
      toBytes(array).set(native.random(array.byteLength))
      return array
    }
    randomUUID() {
      const bytes = native.random(16)
      bytes[6] = bytes[6] & 0x0f | 0x40 // the version
      bytes[8] = bytes[8] & 0x3f | 0x80 // the variant
      return bytes.toHex().replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
    }
  }

  for (const type of [TextEncoder, TextDecoder, URLSearchParams, URL, CryptoKey, SubtleCrypto, Crypto]) {
    Object.defineProperty(type.prototype, Symbol.toStringTag, { value: type.name, configurable: true })
    define(globalThis, type.name, type)
  }
  define(globalThis, 'crypto', new Crypto())

  return { define, isBytes, toBytes, toText, encode: native.encode, URLSearchParams }
})
