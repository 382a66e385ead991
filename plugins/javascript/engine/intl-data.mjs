// Writes the data of src/intl.js to standard output, by asking the Intl of Node.js how it formats sample values. The
// arguments are the names of the time zones. build.rs runs it.
//
// Each line is a record in JSON, and records refer to each other by their byte offsets. Equal records are stored once.
// The last one is the root.

if (process.versions.cldr !== '48.0' || !process.version.startsWith('v26.')) {
  throw new Error('the locale data must come from Node.js 26 with CLDR 48.0, such as 26.15.1')
}

// They must use Latin digits and the Gregorian calendar.
const regional = `bg-BG ca-ES cs-CZ da-DK de-AT de-CH de-DE el-GR en-AU en-CA en-GB en-IE en-IN en-NZ en-SG en-US en-ZA
  es-AR es-CL es-CO es-ES es-MX es-US et-EE fi-FI fr-BE fr-CA fr-CH fr-FR he-IL hi-IN hr-HR hu-HU id-ID it-CH it-IT
  ja-JP ko-KR lt-LT lv-LV ms-MY nb-NO nl-BE nl-NL no-NO pl-PL pt-BR pt-PT ro-RO ru-RU sk-SK sl-SI sv-SE tr-TR uk-UA
  vi-VN zh-CN zh-HK zh-TW`.split(/\s+/)
const tags = [...new Set(regional.flatMap(tag => [tag, tag.split('-')[0]]))]

const offsets = new Map()
let size = 0

// Stores a record and returns its offset.
function store(record) {
  const line = JSON.stringify(record) + '\n'
  if (!offsets.has(line)) {
    offsets.set(line, size)
    size += Buffer.byteLength(line)
  }
  return offsets.get(line)
}

const range = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => from + i)
const mapTo = (keys, value) => Object.fromEntries(keys.map(key => [key, value(key)]))
const part = (parts, type) => parts.find(p => p.type === type)?.value
const place = (list, item) => list.includes(item) ? list.indexOf(item) : list.push(item) - 1

// Numbers

const letters = range(65, 90).map(code => String.fromCharCode(code))
const currencyNames = new Intl.DisplayNames('en', { type: 'currency', fallback: 'none' })
const currencies = letters.flatMap(a => letters.flatMap(b => letters.map(c => a + b + c)))
  .filter(code => code === 'XXX' || currencyNames.of(code))

// Returns the currency symbol, and the layout: the separators, and the parts around a number for each sign.
function numberLayout(locale, options) {
  const usual = new Intl.NumberFormat(locale, { ...options, minimumFractionDigits: 0, maximumFractionDigits: 1 })
  const signed = new Intl.NumberFormat(locale, { ...options, maximumFractionDigits: 0, signDisplay: 'always' })
  const around = n => [usual.formatToParts(n), usual.formatToParts(-n), signed.formatToParts(n)].map(parts =>
    store(parts.map(({ type, value }) => ['integer', 'infinity', 'currency'].includes(type) ? [type] : [type, value])))
  const scale = options.style === 'percent' ? 100 : 1
  const long = usual.formatToParts(1234567890.5 / scale)
  return [part(long, 'currency'), store({
    finite: around(1), infinite: around(Infinity), decimal: part(long, 'decimal'), group: part(long, 'group'),
    groupSize: long.filter(p => p.type === 'integer')[1].value.length,
    groupFrom: part(usual.formatToParts(1000 / scale), 'group') ? 4 : 5,
    nan: part(usual.formatToParts(NaN), 'nan'), infinity: part(usual.formatToParts(Infinity), 'infinity'),
  })]
}

// Stores the layout of an unknown currency, and the currencies that have a symbol or a layout of their own.
function currencyLayouts(locale, options) {
  const layout = currency => numberLayout(locale, { ...options, style: 'currency', currency })
  const [, other] = layout('AAA')
  const own = currencies.map(code => [code, layout(code)])
    .filter(([code, [symbol, layout]]) => symbol !== code || layout !== other)
  return store({ other, ...Object.fromEntries(own) })
}

// Dates

const numeric = [undefined, 'numeric', '2-digit']
const names = [undefined, 'narrow', 'short', 'long']
const styles = [undefined, 'full', 'long', 'medium', 'short']
const choices = {
  weekday: names, era: names, year: numeric, month: [...numeric, ...names.slice(1)], day: numeric,
  hour: numeric, minute: numeric, second: numeric, dateStyle: styles, timeStyle: styles,
  hourCycle: ['h11', 'h12', 'h23', 'h24'],
  timeZoneName: [undefined, 'short', 'long', 'shortOffset', 'longOffset'],
}

// Stores a tree with a level for each option, and a branch for each of its choices.
const tree = ([name, ...rest], leaf, options = {}) =>
  store(name ? choices[name].map(value => tree(rest, leaf, { ...options, [name]: value })) : leaf(options))

// The samples have every hour. The first 12 have every month, weekday and era.
const samples = range(0, 23).map(i => range(1, 7)
  .map(day => new Date(Date.UTC(i === 1 ? -1999 : 2001, i % 12, day, i, 5, 6))).find(t => t.getUTCDay() === i % 7))
const textCounts = { weekday: 7, month: 12, hour: 24, dayPeriod: 24, era: 2 }
const zoneStyle = utc =>
  utc === 'UTC' ? 'short' : /00/.test(utc) ? 'longOffset' : /0/.test(utc) ? 'shortOffset' : 'long'
const fields = []
const fieldCharacter = field => String.fromCharCode(0xe000 + place(fields, store(field)))

// Returns a pattern, in which a character from U+E000 on stands for a field: its type, its width and all its texts.
function pattern(locale, options) {
  const format = new Intl.DateTimeFormat(locale, { ...options, timeZone: 'UTC' })
  const resolved = format.resolvedOptions()
  const results = []
  const parts = i => results[i] ??= format.formatToParts(samples[i])
  return parts(0).map(({ type, value }, at) => {
    if (type === 'literal') return value
    let field = [type, value.length === 2 ? '2-digit' : 'numeric']
    if (type === 'timeZoneName') field = [type, zoneStyle(value) === options[type] ? undefined : zoneStyle(value)]
    if (textCounts[type]) field = [type, resolved[type], range(0, textCounts[type] - 1).map(i => parts(i)[at].value)]
    return fieldCharacter(field)
  }).join('')
}

// Rare combinations of options have the pattern null, to keep the data small.
const datePattern = (locale, o) => o.era && (o.weekday || !o.year) ? null : pattern(locale, o)

function timePattern(locale, o) {
  if (o.weekday && (!o.hour || o.timeZoneName) || o.hour && o.second && !o.minute) return null
  if (o.hour) return pattern(locale, o)
  if (o.minute || o.second) return o.timeZoneName ? null : pattern(locale, o)
  return fieldCharacter(['timeZoneName', undefined])
}

// Returns the pattern that joins a date to a time.
function joint(locale, options) {
  const date = { ...options, day: 'numeric', year: 'numeric' }
  const time = { hour: 'numeric', minute: 'numeric' }
  return pattern(locale, { ...date, ...time })
    .replace(pattern(locale, date), '{date}').replace(pattern(locale, time), '{time}')
}

// Time zones

const zoneName = (locale, timeZone, timeZoneName) => {
  const format = new Intl.DateTimeFormat(locale, { timeZone, timeZoneName })
  return time => part(format.formatToParts(time), 'timeZoneName')
}

// Offsets east and west of Greenwich, with hours only, with minutes, and with seconds.
const offsetSamples = [
  [['Etc/GMT-3', 0], ['Asia/Kolkata', 0], ['Asia/Tokyo', Date.UTC(1800)]],
  [['Etc/GMT+3', 0], ['America/St_Johns', 0], ['America/New_York', Date.UTC(1800)]],
]

// Each has a zone's names in all locales, short and long. A name is 0 if it is just the offset.
const nameSets = []

// Returns the periods in which each offset of a zone has one name: their start, and the name set of each offset.
function namePeriods(zone) {
  const [name, offset] = ['long', 'longOffset'].map(timeZoneName => {
    const { format } = new Intl.DateTimeFormat('en', { timeZone: zone, timeZoneName, year: 'numeric' })
    return time => format(time).slice('2001, '.length)
  })
  const formats = tags.map(locale => ['short', 'long']
    .map(style => [zoneName(locale, zone, style), zoneName(locale, zone, style + 'Offset')]))
  const nameSet = time =>
    JSON.stringify(formats.map(styles => styles.map(([name, offset]) => name(time) === offset(time) ? 0 : name(time))))
  const periods = [{ from: -8.64e15 }]
  const known = {}
  // Names start in 1970, and some lasted only for a week. The steps are about 3 and 25 days.
  const step = time => time > -(2 ** 31) && time < Date.UTC(2030) ? 2 ** 28 : 2 ** 31
  for (let time = Date.UTC(1900, 0, 2); time < Date.UTC(2040); time += step(time)) {
    const [text, written] = [name(time), offset(time)]
    const [hours, minutes, seconds = 0] = written.slice(4).split(':').map(Number)
    const key = (written[3] === '-' ? -1 : 1) * (hours * 3600 + minutes * 60 + seconds)
    const set = known[text + key] ??= place(nameSets, nameSet(time))
    if ((periods.at(-1)[key] ?? set) !== set) {
      let from = time
      for (let back = step(time) / 2; back >= 1; back /= 2) if (name(from - back) === text) from -= back
      periods.push({ from })
    }
    periods.at(-1)[key] = set
  }
  return periods
}

const zones = {}
for (const timeZone of process.argv.slice(2)) {
  try {
    new Intl.DateTimeFormat('en', { timeZone })
  } catch {
    continue // Node.js doesn't know the zone
  }
  const { timeZone: id } = new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions()
  zones[timeZone.toLowerCase()] = store([id, store(namePeriods(timeZone))])
}

// Sorting

// Latin, Greek and Cyrillic letters, punctuation and currency symbols. U+00B7 merges with the letter before it.
const sortable = [[9, 13], [0x20, 0xb6], [0xb8, 0x17f], [0x1a0, 0x1b0], [0x218, 0x21b], [0x386, 0x3ce], [0x400, 0x45f],
  [0x490, 0x491], [0x1ea0, 0x1ef9], [0x2010, 0x2027], [0x20a0, 0x20bf]]
  .flatMap(([from, to]) => range(from, to)).map(code => String.fromCharCode(code))
  .filter(c => !/\p{Cn}/u.test(c) && (c === '\u00a0' || c.normalize('NFKC') === c))

// Returns the characters in order, and for each the level at which it differs from the one before: 1 for the letter, 2
// for the accent, 3 for the case. tails has the second half of characters that sort as two, such as ß. pairs has the
// opposite, such as ch in Czech.
function collation(locale) {
  const [base, accent, variant] = ['base', 'accent', 'variant']
    .map(sensitivity => new Intl.Collator(locale, { sensitivity }).compare)
  if (variant('côte', 'coté') < 0) return null // accents count from the end
  const lower = letters.map(c => c.toLowerCase())
  const isLonger = c => lower.some(a => base(a, c) < 0 && base(c, a + '\uffff') < 0)
  const tails = mapTo(sortable.filter(isLonger), c => lower.find(b => lower.some(a => base(c, a + b) === 0)))
  const byLevel = [base, accent, variant].map(compare => (a, b) =>
    tails[a] && tails[b] ? compare(a, b) : compare(a + (tails[b] ?? ''), b + (tails[a] ?? '')))
  const order = sortable.filter(c => base(c, '') !== 0 && (tails[c] || !isLonger(c))).sort(byLevel[2])
  const levels = order.map((c, i) => i === 0 ? 1 : byLevel.findIndex(compare => compare(order[i - 1], c) !== 0) + 1)
  const pairs = lower.flatMap(a => [...lower, 'ž'].filter(b => base(a + b, a + '\u034f' + b) !== 0).map(b => a + b))
  return { order: order.join(''), levels: levels.join(''), tails, pairs }
}

// In these regions of CLDR's weekData, the first week of a year has at least four days. Elsewhere one day is enough.
// Node.js doesn't report this number, but date libraries need it to count weeks.
const fourDayRegions = 'AT BE BG CH CZ DE DK EE ES FI FR GB GR HU IE IT LT NL NO PL PT RU SE SK'.split(' ')

function week(tag) {
  const locale = new Intl.Locale(tag)
  return { ...locale.getWeekInfo(), minimalDays: fourDayRegions.includes(locale.maximize().region) ? 4 : 1 }
}

function localeData(locale) {
  const sets = nameSets.map(set => JSON.parse(set)[tags.indexOf(locale)])
  const zoneNames = (style, i) => ({
    [style]: store(sets.map(set => set[i])),
    [style + 'Offset']: store(offsetSamples.map(side =>
      side.map(([zone, time]) => zoneName(locale, zone, style + 'Offset')(time)))),
  })
  return store({
    ...mapTo(['decimal', 'percent'], style => numberLayout(locale, { style })[1]),
    currency: store(mapTo(['standard', 'accounting'], currencySign => store(mapTo(['symbol', 'narrowSymbol', 'code'],
      currencyDisplay => currencyLayouts(locale, { currencySign, currencyDisplay }))))),
    hourCycle: new Intl.DateTimeFormat(locale, { hour: 'numeric' }).resolvedOptions().hourCycle,
    styles: tree(['dateStyle', 'timeStyle', 'hourCycle'], options => pattern(locale, options)),
    dates: tree(['era', 'weekday', 'year', 'month', 'day'], options => datePattern(locale, options)),
    times: tree(['weekday', 'timeZoneName', 'hourCycle', 'hour', 'minute', 'second'], o => timePattern(locale, o)),
    joints: tree(['weekday', 'month'], options => joint(locale, options)),
    zoneNames: store({ ...zoneNames('short', 0), ...zoneNames('long', 1) }),
    collation: store(collation(locale)),
    week: store(week(locale)),
  })
}

const locales = Object.fromEntries(tags.map(name => [name.toLowerCase(), {
  name, data: localeData(name),
  ...mapTo(['NumberFormat', 'DateTimeFormat', 'Collator'], type => new Intl[type](name).resolvedOptions().locale),
}]))
const digits = currency => new Intl.NumberFormat('en', { style: 'currency', currency }).resolvedOptions()
  .maximumFractionDigits
store({ locales, zones, fields, choices, digits: mapTo(currencies.filter(code => digits(code) !== 2), digits) })
process.stdout.write([...offsets.keys()].join(''))
