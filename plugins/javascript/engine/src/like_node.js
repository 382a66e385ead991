// Where the language leaves a choice to the engine and QuickJS would silently give another result, these functions give
// that of Node.js with TZ=UTC: the order of equal items in a sorted array, and dates as text. mergeSort is sort.rs.
((define, mergeSort) => {
  'use strict'

  const { includes, sort: sortNative } = Array.prototype
  define(Array.prototype, 'sort', function sort(compare) {
    if (typeof compare !== 'function') return sortNative.call(this, compare)
    if (includes.call(this, undefined)) sortNative.call(this, () => 0) // moves undefined and holes to the end
    mergeSort(this, this.length >>> 0, compare)
    return this
  })
  define(Array.prototype, 'toSorted', function toSorted(compare) { return Array.from(this).sort(compare) })

  for (const name of '$1 $2 $3 $4 $5 $6 $7 $8 $9 input lastMatch lastParen leftContext rightContext'.split(' ')) {
    const message = `RegExp.${name} is not available in scripts (use the result of exec or match)`
    Object.defineProperty(RegExp, name, { get() { throw new TypeError(message) } })
  }

  const Native = Date
  const { UTC, parse: parseNative } = Native
  const months = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ')
  const zones = {
    __proto__: null, z: 0, ut: 0, utc: 0, gmt: 0,
    edt: -4, est: -5, cdt: -5, cst: -6, mdt: -6, mst: -7, pdt: -7, pst: -8,
  }

  // Both engines agree on these texts, which are nearly all that scripts meet.
  const common = /^\d{4}-(?!00)\d\d-(?!00)\d\d(T([01]\d|2[0-3]):\d\d:\d\d(\.\d{1,9})?(Z|[+-][01]\d:\d\d)?)?$/
  const isoDate = /^(\d{4}|[+-]\d{6})(?!\d)(?:-(0[1-9]|1[0-2])(?!\d)(?:-(0[1-9]|[12]\d|3[01])(?!\d))?)?/
  const isoTime = /^t(\d\d):(\d\d)(?::(\d\d)(?:\.(\d+))?)?(?:z|([+-])([01]\d|2[0-3]):?([0-5]\d))?$/
  const milliseconds = (digits = '') => Number(digits.padEnd(3, '0').slice(0, 3))

  // Returns a time in milliseconds, or NaN if a field is out of range. The offset is in minutes.
  const compose = ([year, month, day], [hour = 0, minute = 0, second = 0, ms = 0], offset) => {
    if (!(month >= 1 && month <= 12 && day >= 1 && day <= 31 && minute < 60 && second < 60)) return NaN
    if (hour > 24 || hour === 24 && minute + second + ms > 0) return NaN
    return new Native(UTC(2000, 0, 1, hour, minute - offset, second, ms) - UTC(2000) +
      new Native(0).setUTCFullYear(year, month - 1, day)).getTime()
  }

  // Only QuickJS reads a comma before the fraction, an ISO offset without minutes, and the names of European zones.
  const beyondNode = /:\d\d,\d|T\d.*[+-]\d\d$|\b[WCE]ES?T\b/i

  const parse = text => {
    if (common.test(text)) return parseNative(text)
    const time = parseLikeNode(text.toLowerCase())
    return isNaN(time) && beyondNode.test(text) ? parseNative(text) : time
  }

  const parseLikeNode = text => {
    const iso = isoDate.exec(text)
    if (!iso || iso[1] === '-000000') return parseLoosely(text, [])
    const date = iso.slice(1).filter(Boolean).map(Number)
    const rest = text.slice(iso[0].length)
    if (!/^($|t(?![a-z]))/.test(rest)) return parseLoosely(date.length < 3 ? rest.replace(/^-/, '') : rest, date)
    const time = isoTime.exec(rest || 't00:00')
    if (!time) return NaN
    const [, hour, minute, second = 0, fraction, sign, hours, minutes] = time
    const offset = sign ? (sign + 1) * (hours * 60 + Number(minutes)) : 0
    return compose([date[0], date[1] ?? 1, date[2] ?? 1], [+hour, +minute, +second, milliseconds(fraction)], offset)
  }

  // Reads numbers and words in any order, as in "Nov 24, 2025 10:30 PM EST". date has the numbers read so far.
  const parseLoosely = (text, date) => {
    const comment = /\([^()]*(\)|$)/
    while (comment.test(text)) text = text.replace(comment, '#')
    const tokens = text.match(/\d+|[^\0-@\s]+|\s+|[^]/g) ?? []
    const isNumber = token => /^\d/.test(token ?? '')
    const skip = token => tokens[0] === token && tokens.shift()
    const time = []
    const finishTime = n => { for (time.push(n); time.length < 4;) time.push(0) }
    let month, half, sign, hours, minutes
    let hasNumber = date.length > 0
    while (tokens.length) {
      const token = tokens.shift()
      if (isNumber(token)) {
        const n = Number(token)
        const fitsTime = time.length > 0 && time.length < 4 && n < (time.length < 3 ? 60 : 1000)
        hasNumber = true
        if (skip(':')) {
          if (time.length > 3) return NaN
          time.push(n)
          if (!skip(':')) skip('.')
          else if (time.push(0) > 2) return NaN
        } else if (skip('.') && fitsTime) {
          if (!isNumber(tokens[0])) return NaN
          time.push(n)
          finishTime(milliseconds(tokens.shift()))
        } else if (hours !== undefined && minutes === undefined && n < 60) {
          minutes = n
        } else if (fitsTime) {
          finishTime(n)
          if (!/^(\s+|[z+-]|)$/.test(tokens[0] ?? '')) return NaN
        } else {
          if (date.push(n) > 3) return NaN
          skip('-')
        }
      } else if (/^[^\0-@\s]/.test(token)) {
        if ((token === 'am' || token === 'pm') && time.length) {
          half = token === 'pm' ? 12 : 0
        } else if (months.includes(token.slice(0, 3))) {
          month = months.indexOf(token.slice(0, 3)) + 1
          skip('-')
        } else if (token in zones && hasNumber) {
          [sign, hours, minutes] = [-1, -zones[token], 0]
        } else if (hasNumber || isNumber(tokens[0])) {
          return NaN
        }
      } else if ((token === '+' || token === '-') && (time.length || hours === 0 && minutes === 0)) {
        const digits = isNumber(tokens[0]) ? tokens.shift() : ''
        const n = Number(digits)
        sign = Number(token + 1)
        hasNumber = true
        if (tokens[0] === ':') [hours, minutes] = [n, undefined]
        else if (digits.length < 1 || digits.length > 4) return NaN
        else [hours, minutes] = digits.length < 3 ? [n, 0] : [Math.floor(n / 100), n % 100]
      } else if (hasNumber && '+-)'.includes(token)) {
        return NaN
      }
    }
    if (!date.length || half !== undefined && time[0] > 12) return NaN
    if (half !== undefined) time[0] = time[0] % 12 + half
    const [a, b = 1, c = 1] = date
    const yearFirst = a < 1 || a > 31
    const fields = month ? (yearFirst ? [a, month, b] : [b, month, a]) : (yearFirst ? [a, b, c] : [c, a, b])
    if (fields[0] >= 0 && fields[0] < 100) fields[0] += fields[0] < 50 ? 2000 : 1900
    return compose(fields, time, sign ? sign * (hours * 60 + (minutes ?? 0)) : 0)
  }

  for (const name of ['toString', 'toTimeString']) {
    const format = Native.prototype[name]
    Native.prototype[name] = function () {
      return format.call(this).replace('+0000', '+0000 (Coordinated Universal Time)')
    }
  }
  globalThis.Date = Native.prototype.constructor = function Date(...values) {
    if (!new.target) return new Native().toString()
    if (values.length === 1) {
      const value = values[0]
      if (typeof value === 'string' || value instanceof String || Array.isArray(value)) values[0] = parse(`${value}`)
    }
    return Reflect.construct(Native, values, new.target)
  }
  Object.defineProperty(Date, 'length', { value: Native.length })
  Date.prototype = Native.prototype
  define(Date, 'now', Native.now)
  define(Date, 'UTC', UTC)
  define(Date, 'parse', text => parse(`${text}`))
})
