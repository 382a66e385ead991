// Intl and the toLocale methods, with the data of intl-data.mjs. Results are those of Node.js. Everything else throws,
// because nobody would notice a text in the wrong form. host has the functions of intl.rs.
(host => {
  'use strict'
  const { Date, JSON: { parse } } = globalThis // the engine's own, which are faster than those that scripts see
  const root = parse(host.record(host.root))

  const cached = (compute, known = new Map()) => key => known.get(key) ?? known.set(key, compute(key)).get(key)

  // A record is parsed when it is first needed. read follows the keys from one record to the next.
  const record = cached(offset => parse(host.record(offset)))
  const read = (offset, ...keys) => keys.reduce((found, key) => record(found[key]), record(offset))

  const refuse = (what, remedy) => {
    throw new RangeError(`${what} is not available in scripts${remedy ? `: use ${remedy}` : ''}`)
  }
  const defined = object => Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined))
  const join = parts => parts.map(part => part.value).join('')
  const pad = (n, length) => String(n).padStart(length, '0')

  // Returns an option that must have one of the values. The first one is the default.
  const choose = (options, name, ...values) => {
    const given = options[name]
    if (given === undefined) return values[0]
    return values.find(value => value !== undefined && String(value) === String(given)) ??
      refuse(`${name}: ${given}`, values.filter(value => value !== undefined).join(', ') || 'other options')
  }
  const integer = (options, name, least, most) => {
    if (options[name] === undefined) return undefined
    const n = Number(options[name])
    if (!(n >= least && n <= most)) throw new RangeError(`${name} must be a number from ${least} to ${most}`)
    return Math.floor(n)
  }

  const tagsOf = locales => [locales ?? []].flat().map(String).filter(tag => tag !== 'default')
  const findLocale = tag => Object.hasOwn(root.locales, tag.toLowerCase()) ? root.locales[tag.toLowerCase()] :
    refuse(`the locale ${tag}`, 'one that the manual lists, such as en-US or de-DE')

  // Luxon adds the calendar and the digits to a tag, so the ones that all locales here have are accepted.
  const firstLocale = locales => {
    const [first = 'en-US'] = tagsOf(locales)
    const [tag, calendar = '', digits = ''] = first.split(/-u(?=-)(-ca-gregory)?(-nu-latn)?$/)
    const locale = { ...findLocale(tag) }
    if (digits) locale.NumberFormat += '-u' + digits
    if (calendar || digits) locale.DateTimeFormat += '-u' + calendar + digits
    return locale
  }

  // Numbers

  // Each reports whether a number that is not exact is rounded away from zero. half is the sign of its rest minus 0.5.
  const roundingModes = {
    halfExpand: half => half >= 0,
    halfTrunc: half => half > 0,
    halfEven: (half, negative, odd) => half > 0 || half === 0 && odd,
    halfCeil: (half, negative) => half > 0 || half === 0 && !negative,
    halfFloor: (half, negative) => half > 0 || half === 0 && negative,
    ceil: (half, negative) => !negative,
    floor: (half, negative) => negative,
    expand: () => true,
    trunc: () => false,
  }

  const digitOptions = (options, usualLeast, usualMost) => {
    const significant = options.minimumSignificantDigits !== undefined || options.maximumSignificantDigits !== undefined
    const [kind, ...limits] = significant ? ['SignificantDigits', 1, 21] : ['FractionDigits', 0, 100]
    if (significant) [usualLeast, usualMost] = limits
    let most = integer(options, 'maximum' + kind, ...limits)
    const least = integer(options, 'minimum' + kind, ...limits) ?? Math.min(usualLeast, most ?? usualLeast)
    most ??= Math.max(usualMost, least)
    if (least > most) throw new RangeError(`minimum${kind} is greater than maximum${kind}`)
    return { ['minimum' + kind]: least, ['maximum' + kind]: most }
  }

  // Returns the rounded digits before and after the point. text is a decimal number without its sign.
  const round = (text, negative, o) => {
    const [mantissa, exponent = 0] = text.split(/e/i)
    const [whole, fraction = ''] = mantissa.split('.')
    let digits = (whole + fraction).replace(/^0+/, '')
    let decimals = digits ? fraction.length - exponent - (o.style === 'percent' ? 2 : 0) : 0
    const excess = o.maximumSignificantDigits ? digits.length - o.maximumSignificantDigits :
      decimals - o.maximumFractionDigits
    if (excess > 0) {
      digits = digits.padStart(excess + 1, '0')
      const rest = digits.slice(-excess).replace(/0+$/, '')
      const half = rest === '5' ? 0 : rest > '5' ? 1 : -1
      digits = digits.slice(0, -excess)
      if (rest && roundingModes[o.roundingMode](half, negative, digits.at(-1) % 2)) digits = String(BigInt(digits) + 1n)
      decimals -= excess
    }
    const all = decimals < 0 ? digits + '0'.repeat(-decimals) : pad(digits, decimals + 1)
    const point = all.length - Math.max(decimals, 0)
    const after = all.slice(point).replace(/0+$/, '')
    const least = o.minimumFractionDigits ?? o.minimumSignificantDigits - (digits.length || 1) + decimals
    const strip = !after && o.trailingZeroDisplay === 'stripIfInteger'
    return [pad(all.slice(0, point), o.minimumIntegerDigits), strip ? '' : after.padEnd(least, '0')]
  }

  const digitParts = (whole, fraction, layout, useGrouping) => {
    const parts = fraction ? [{ type: 'decimal', value: layout.decimal }, { type: 'fraction', value: fraction }] : []
    if (whole.length >= { auto: layout.groupFrom, always: 4, min2: 5, false: Infinity }[useGrouping]) {
      for (let size = 3; whole.length > size; whole = whole.slice(0, -size), size = layout.groupSize) {
        parts.unshift({ type: 'group', value: layout.group }, { type: 'integer', value: whole.slice(-size) })
      }
    }
    return [{ type: 'integer', value: whole }, ...parts]
  }

  const numberFormat = (locales, options = {}) => {
    const locale = firstLocale(locales)
    const style = choose(options, 'style', 'decimal', 'percent', 'currency')
    const o = { locale: locale.NumberFormat, numberingSystem: choose(options, 'numberingSystem', 'latn'), style }
    let [symbol, layoutAt, least, most] = ['', read(locale.data)[style], 0, style === 'percent' ? 0 : 3]
    if (style === 'currency') {
      if (options.currency === undefined) throw new TypeError('the style currency needs a currency, such as USD')
      o.currency = String(options.currency).toUpperCase()
      if (!/^[A-Z]{3}$/.test(o.currency)) throw new RangeError('currency must be a code of three letters, such as USD')
      o.currencyDisplay = choose(options, 'currencyDisplay', 'symbol', 'narrowSymbol', 'code')
      o.currencySign = choose(options, 'currencySign', 'standard', 'accounting')
      if (options.signDisplay === 'never') o.currencySign = 'standard'
      const layouts = read(layoutAt, o.currencySign, o.currencyDisplay);
      [symbol, layoutAt] = layouts[o.currency] ?? [o.currency, layouts.other]
      least = most = root.digits[o.currency] ?? 2
    }
    const { useGrouping = 'auto' } = options
    Object.assign(o, { minimumIntegerDigits: integer(options, 'minimumIntegerDigits', 1, 21) ?? 1 },
      digitOptions(options, least, most), {
        useGrouping: useGrouping === true ? 'always' :
          Boolean(useGrouping) && choose(options, 'useGrouping', 'auto', 'always', 'min2'),
        notation: choose(options, 'notation', 'standard'),
        signDisplay: choose(options, 'signDisplay', 'auto', 'always', 'exceptZero', 'negative', 'never'),
        roundingIncrement: choose(options, 'roundingIncrement', 1),
        roundingMode: choose(options, 'roundingMode', ...Object.keys(roundingModes)),
        roundingPriority: choose(options, 'roundingPriority', 'auto'),
        trailingZeroDisplay: choose(options, 'trailingZeroDisplay', 'auto', 'stripIfInteger'),
      })
    const layout = read(layoutAt)

    const formatToParts = value => {
      const n = Number(value)
      const negative = n < 0 || Object.is(n, -0)
      const finite = typeof value === 'bigint' || isFinite(n)
      let zero = isNaN(n)
      let number = [zero ? { type: 'nan', value: layout.nan } : { type: 'infinity', value: layout.infinity }]
      if (finite) {
        // A BigInt or a decimal text keeps all its digits.
        const exact = typeof value === 'bigint' || typeof value === 'string' && !/[box]/i.test(value)
        const [whole, fraction] = round(String(exact ? value : n).trim().replace(/^[-+]/, ''), negative, o)
        zero = !/[1-9]/.test(whole + fraction)
        number = digitParts(whole, fraction, layout, o.useGrouping)
      }
      const signed = { auto: negative, always: true, exceptZero: !zero, negative: negative && !zero }[o.signDisplay]
      return read(layout[finite ? 'finite' : 'infinite'][signed ? negative ? 1 : 2 : 0])
        .flatMap(([type, value]) => value || type === 'currency' ? { type, value: value ?? symbol } : number)
    }
    return { formatToParts, format: value => join(formatToParts(value)), resolvedOptions: () => ({ ...o }) }
  }

  // Dates

  const dateFields = ['weekday', 'year', 'month', 'day']
  const timeFields = ['hour', 'minute', 'second', 'fractionalSecondDigits']
  const components = ['weekday', 'era', 'year', 'month', 'day', ...timeFields, 'timeZoneName']
  const numericDate = { year: 'numeric', month: 'numeric', day: 'numeric' }
  const numericTime = { hour: 'numeric', minute: 'numeric', second: 'numeric' }
  const choices = Object.entries(root.choices).map(([name, values]) => [name, values.map(value => value ?? undefined)])

  // Returns a pattern from the data of a locale.
  const findPattern = (data, o) => {
    const find = (tree, ...names) => read(tree, ...names.map(name => root.choices[name].indexOf(o[name] ?? null))) ??
      refuse(`the combination of ${components.filter(name => o[name]).join(', ')}`)
    if (o.dateStyle || o.timeStyle) return find(data.styles, 'dateStyle', 'timeStyle', 'hourCycle')
    const date = () => find(data.dates, 'era', 'weekday', 'year', 'month', 'day')
    const time = weekday => find(data.times, weekday, 'timeZoneName', 'hourCycle', 'hour', 'minute', 'second')
    if (!(o.hour || o.minute || o.second || o.timeZoneName)) return date()
    if (!(o.era || o.year || o.month || o.day)) return time('weekday')
    const dateText = date()
    const joint = find(data.joints, 'weekday', 'month')
    o = { ...o, weekday: undefined }
    return joint.replace('{date}', dateText).replace('{time}', time('weekday'))
  }

  const zoneName = (data, style, periods, time, offset) => {
    if (!style.endsWith('Offset')) {
      const set = read(periods).findLast(period => period.from <= time)[offset] ??
        refuse('the name of this time zone at this date', 'timeZoneName: shortOffset')
      return read(data.zoneNames, style)[set] || zoneName(data, style + 'Offset', periods, time, offset)
    }
    const size = Math.abs(offset)
    const numbers = [Math.floor(size / 3600), Math.floor(size / 60) % 60, size % 60]
    const sample = read(data.zoneNames, style)[Number(offset < 0)][numbers[2] ? 2 : numbers[1] ? 1 : 0]
    return sample.replace(/\d+/g, digits => pad(numbers.shift(), digits.length))
  }

  // The defaults apply if the options have none of the wanted fields.
  const dateTimeFormat = (locales, options = {}, defaults = numericDate, wanted = [...dateFields, ...timeFields]) => {
    const locale = firstLocale(locales)
    const data = read(locale.data)
    const o = {
      calendar: choose(options, 'calendar', 'gregory'),
      numberingSystem: choose(options, 'numberingSystem', 'latn'),
      dayPeriod: choose(options, 'dayPeriod'),
      fractionalSecondDigits: integer(options, 'fractionalSecondDigits', 1, 3),
    }
    for (const [name, values] of choices) if (options[name] !== undefined) o[name] = choose(options, name, ...values)
    if (options.hour12 !== undefined) o.hourCycle = !options.hour12 ? 'h23' : /^ja/.test(locale.name) ? 'h11' : 'h12'
    o.hourCycle ??= data.hourCycle
    const styled = o.dateStyle || o.timeStyle
    const extra = styled && components.find(name => o[name])
    if (extra) throw new TypeError(`${extra} can't be combined with dateStyle or timeStyle`)
    if (!styled && !wanted.some(name => o[name])) Object.assign(o, defaults)
    if (o.fractionalSecondDigits && (!o.minute || !o.second || o.weekday && !o.day)) {
      refuse('fractionalSecondDigits with these fields', 'hour, minute and second, with a whole date or none')
    }

    const zone = options.timeZone === undefined ? 'utc' : String(options.timeZone).toLowerCase()
    if (!Object.hasOwn(root.zones, zone)) refuse(`the time zone ${options.timeZone}`, 'a name such as Europe/Berlin')
    const [timeZone, periods] = read(root.zones[zone])
    const fields = findPattern(data, o).match(/[\ue000-\uf8ff]|[^\ue000-\uf8ff]+/g).map(text => {
      const field = root.fields[text.charCodeAt() - 0xe000]
      return field === undefined ? ['literal', text] : read(field)
    })

    const formatToParts = value => {
      const time = new Date(value === undefined ? Date.now() : isNaN(value) ? value : +value).getTime()
      if (isNaN(time)) throw new RangeError('Invalid time value')
      const offset = zone === 'utc' ? 0 :
        host.offset(timeZone, Math.floor(time / 1000)) ?? refuse('a time zone beyond the year 9999')
      const t = new Date(time + offset * 1000)
      const year = t.getUTCFullYear()
      const values = {
        era: Number(year < 1), year: year < 1 ? 1 - year : year, month: t.getUTCMonth(), day: t.getUTCDate(),
        weekday: t.getUTCDay(), dayPeriod: t.getUTCHours(), hour: t.getUTCHours(), minute: t.getUTCMinutes(),
        second: t.getUTCSeconds(),
      }
      return fields.flatMap(([type, width, texts]) => {
        if (type === 'literal') return { type, value: width }
        if (type === 'timeZoneName') return { type, value: zoneName(data, width ?? o[type], periods, time, offset) }
        const n = values[type]
        const part = { type, value: texts?.[n] ?? (width === '2-digit' ? pad(n % 100, 2) : String(n)) }
        if (type !== 'second' || !o.fractionalSecondDigits) return part
        const value = pad(t.getUTCMilliseconds(), 3).slice(0, o.fractionalSecondDigits)
        return [part, { type: 'literal', value: read(data.decimal).decimal }, { type: 'fractionalSecond', value }]
      })
    }

    const resolvedOptions = () => {
      const { calendar, numberingSystem, hourCycle, dateStyle, timeStyle } = o
      const widths = styled ? {} : Object.fromEntries(fields)
      return defined({
        locale: locale.DateTimeFormat, calendar, numberingSystem, timeZone,
        ...(o.hour || timeStyle) && { hourCycle, hour12: hourCycle === 'h11' || hourCycle === 'h12' },
        ...Object.fromEntries(components.map(name => [name, widths[name] ?? o[name]])), dateStyle, timeStyle,
      })
    }
    return { formatToParts, format: value => join(formatToParts(value)), resolvedOptions }
  }

  // Sorting

  const collator = (locales, options = {}) => {
    const locale = firstLocale(locales)
    const { order, levels, tails, pairs } = read(locale.data, 'collation') ?? refuse(`sorting in ${locale.name}`)
    const o = {
      locale: locale.Collator,
      usage: choose(options, 'usage', 'sort'),
      sensitivity: choose(options, 'sensitivity', 'variant', 'accent', 'base'),
      ignorePunctuation: choose(options, 'ignorePunctuation', false),
      collation: choose(options, 'collation', 'default'),
      numeric: Boolean(options.numeric),
      caseFirst: choose(options, 'caseFirst', order.indexOf('A') < order.indexOf('a') ? 'upper' : 'false'),
    }
    const depth = { base: 1, accent: 2, variant: 3 }[o.sensitivity]
    const long = RegExp(`[${Object.keys(tails).join('')}]`, 'g')
    const merging = RegExp([...pairs, '[\u0300-\u036f]'].join('|'), 'i')
    const unknown = text => refuse(`sorting "${text}" in ${locale.name}`, '< and > to compare character codes')
    const prepare = cached(given => {
      if (!pairs.length && !o.numeric && /^[ -~]*$/.test(given)) return given
      const text = given.normalize().replace(long, c => c + tails[c])
      const merged = merging.exec(pairs.length ? `${text} ${text.normalize('NFD').replace(/\p{M}/gu, '')}` : text)
      if (merged) unknown(merged[0])
      // With its length in front, a number sorts by its value.
      return o.numeric ? text.replace(/0*(\d+)/g, (_, digits) => pad(digits.length, 3) + digits) : text
    })
    // The weight of a character is the place of the first character that equals it at this level.
    const weights = [1, 2, 3].slice(0, depth).map(level => cached(c => {
      if (c === undefined) return -1
      let at = order.indexOf(c)
      if (at < 0) unknown(c.isWellFormed() ? c : 'emoji')
      while (levels[at] > level || levels[at] === '0') at--
      return at
    }))
    const compare = (first, second) => {
      const a = prepare(String(first))
      const b = prepare(String(second))
      if (a === b) return 0
      const length = Math.max(a.length, b.length)
      for (const weight of weights) {
        for (let i = 0; i < length; i++) {
          const difference = a[i] === b[i] ? 0 : weight(a[i]) - weight(b[i])
          if (difference) return Math.sign(difference)
        }
      }
      return 0
    }
    return { compare, resolvedOptions: () => ({ ...o }) }
  }

  // What scripts see

  const define = (object, values) => {
    for (const [name, value] of Object.entries(values)) {
      Object.defineProperty(object, name, { value, writable: true, configurable: true })
    }
    return object
  }

  // Returns a class that also works without new. Its method bound can be passed on, as in prices.map(money.format).
  const classOf = (make, bound, ...methods) => {
    const made = new WeakMap()
    function Class(locales, options) {
      const object = new.target ? this : Object.create(Class.prototype)
      made.set(object, make(locales, options ?? {}))
      return object
    }
    Object.defineProperty(Class.prototype, bound, { get() { return made.get(this)?.[bound] }, configurable: true })
    for (const name of ['resolvedOptions', ...methods]) {
      define(Class.prototype, { [name](value) { return (made.get(this)[name] ?? refuse(name))(value) } })
    }
    return define(Class, { supportedLocalesOf: tags => [...new Set(tagsOf(tags).map(tag => findLocale(tag).name))] })
  }
  const formatMethods = ['format', 'formatToParts', 'formatRange', 'formatRangeToParts']

  // Libraries assume Monday as the first day of the week if this class has no information about weeks.
  class Locale {
    #locale
    constructor(tag, options) { this.#locale = options ? refuse('Intl.Locale with options') : findLocale(String(tag)) }
    get baseName() { return this.#locale.name }
    get language() { return this.baseName.split('-')[0] }
    get region() { return this.baseName.split('-')[1] }
    getWeekInfo() { return parse(host.record(read(this.#locale.data).week)) }
    get weekInfo() { return this.getWeekInfo() } // Node.js has removed it, but stored scripts may use it
    toString() { return this.baseName }
  }
  for (const name of ['calendars', 'collations', 'hourCycles', 'numberingSystems', 'textInfo', 'timeZones']) {
    Object.defineProperty(Locale.prototype, name, { get: () => refuse(`Intl.Locale's ${name}`) })
  }

  // The rest of Intl exists and throws. Without it, libraries would silently fall back to English.
  const others = [
    'DisplayNames', 'DurationFormat', 'ListFormat', 'PluralRules', 'RelativeTimeFormat', 'Segmenter',
    'getCanonicalLocales', 'supportedValuesOf',
  ].map(name => [name, function () { refuse(`Intl.${name}`, 'NumberFormat, DateTimeFormat or Collator') }])
  define(globalThis, {
    Intl: define({}, {
      NumberFormat: classOf(numberFormat, ...formatMethods), DateTimeFormat: classOf(dateTimeFormat, ...formatMethods),
      Collator: classOf(collator, 'compare'), Locale, ...Object.fromEntries(others),
    }),
  })

  // Remembers formatters, because the toLocale methods are often called in a loop.
  const reusing = make => {
    const known = new Map()
    return (locales, options) => {
      options ??= {}
      let key = String(locales)
      for (const name in options) key += `;${name}:${typeof options[name]}:${options[name]}`
      return known.get(key) ?? known.set(key, make(locales, options)).get(key)
    }
  }

  const [numbers, sorting] = [reusing(numberFormat), reusing(collator)]
  for (const { prototype } of [Number, BigInt]) {
    define(prototype, { toLocaleString(locales, options) { return numbers(locales, options).format(this.valueOf()) } })
  }

  const dateMethod = (defaults, wanted) => {
    const dates = reusing((locales, options) => dateTimeFormat(locales, options, defaults, wanted))
    return function (locales, options) { return isNaN(this) ? 'Invalid Date' : dates(locales, options).format(this) }
  }
  define(Date.prototype, {
    toLocaleString: dateMethod({ ...numericDate, ...numericTime }),
    toLocaleDateString: dateMethod(numericDate, dateFields),
    toLocaleTimeString: dateMethod(numericTime, timeFields),
  })

  for (const { prototype } of [Array, Object.getPrototypeOf(Uint8Array)]) {
    define(prototype, {
      toLocaleString(locales, options) {
        return Array.from(this, item => item?.toLocaleString(locales, options)).join()
      },
    })
  }

  // Only four languages have rules of their own for upper and lower case.
  const caseMethod = (method, turkish, refused) => function (locales) {
    const [language] = (tagsOf(locales)[0] ?? '').toLowerCase().split('-')
    const text = String(this)
    if (refused[language]?.test(text)) refuse(`changing the case of this text in ${language}`, method)
    return (language === 'tr' || language === 'az' ? turkish(text) : text)[method]()
  }
  define(String.prototype, {
    localeCompare(other, locales, options) { return sorting(locales, options).compare(this, other) },
    toLocaleUpperCase: caseMethod('toUpperCase', text => text.replaceAll('i', 'İ'),
      { el: /\p{sc=Greek}/u, lt: /\p{M}/u }),
    toLocaleLowerCase: caseMethod('toLowerCase', text => text.replace(/İ|I\u0307/g, 'i').replaceAll('I', 'ı'),
      { lt: /[ÌÍĨ\p{M}]/u }),
  })

  // What is parsed and prepared now is in the memory that every call starts with.
  for (const locale of [undefined, 'en-US']) {
    for (const options of [undefined, { style: 'currency', currency: 'USD' }]) numbers(locale, options).format(-1)
    for (const part of ['', 'Date', 'Time']) new Date(0)[`toLocale${part}String`](locale)
    for (let code = 32; code < 127; code++) sorting(locale).compare(String.fromCharCode(code), 'a')
  }
})
