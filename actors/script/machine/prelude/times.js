// Java's date and time classes. An instant is Unix milliseconds. A wall time is a local date and time,
// encoded as the Unix milliseconds of the same date and time in UTC.
const millisPerDay = 864e5;
const months = ['January', 'February', 'March', 'April', 'May', 'June', 'July', 'August', 'September', 'October', 'November', 'December'];
const weekdays = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
const padTwoDigits = (n) => String(n).padStart(2, '0');
const dateParseError = (value, at = 0) => javaError('java.time.format.DateTimeParseException', `Text '${value}' could not be parsed at index ${at}`);
const splitWallTime = (at) => {
  const d = new SystemDate(at);
  return { year: d.getUTCFullYear(), month: d.getUTCMonth() + 1, day: d.getUTCDate(), hour: d.getUTCHours(), minute: d.getUTCMinutes(), second: d.getUTCSeconds(), milli: d.getUTCMilliseconds(), weekday: d.getUTCDay() };
};
const makeWallTime = (year, month = 1, date = 1, hour = 0, minute = 0, second = 0, milli = 0) => {
  const d = new SystemDate(0);
  d.setUTCFullYear(year, month - 1, date);
  return d.setUTCHours(hour, minute, second, milli);
};
const daysInMonth = (year, month) => splitWallTime(makeWallTime(year, month + 1, 0)).day;
const dayOfYear = (at) => Math.floor((at - makeWallTime(splitWallTime(at).year)) / millisPerDay) + 1;
const validateWallTime = (year, month, date, hour = 0, minute = 0, second = 0, milli = 0) => {
  const wrong = (name, value) => javaError('java.time.DateTimeException', `Invalid value for ${name}: ${value}`);
  if (!(month >= 1 && month <= 12)) throw wrong('MonthOfYear (valid values 1 - 12)', month);
  if (!(date >= 1 && date <= 31)) throw wrong('DayOfMonth (valid values 1 - 28/31)', date);
  if (date > daysInMonth(year, month)) throw javaError('java.time.DateTimeException', `Invalid date '${date === 29 ? `February 29' as '${year}' is not a leap year` : `${months[month - 1].toUpperCase()} ${date}'`}`);
  if (!(hour >= 0 && hour <= 23)) throw wrong('HourOfDay (valid values 0 - 23)', hour);
  return makeWallTime(year, month, date, hour, minute, second, milli);
};
// validateParsedWallTime is like validateWallTime, but throws a DateTimeParseException that quotes the
// parsed value.
const validateParsedWallTime = (value, ...parts) => {
  try {
    return validateWallTime(...parts);
  } catch (e) {
    throw javaError('java.time.format.DateTimeParseException', `Text '${value}' could not be parsed: ${e.getMessage()}`);
  }
};

// Zone implements both TimeZone and ZoneId. The host provides the rules of named zones.
class Zone extends JavaObject {
  constructor(id, seconds = undefined) { super(); Object.defineProperty(this, 'state', { value: { id, seconds } }); }
  static of(id) { return findZone(id) || (() => { throw javaError('java.time.zone.ZoneRulesException', `Unknown time-zone ID: ${id}`); })(); }
  static systemDefault() { return localZone(); }
  static getDefault() { return localZone(); }
  static getTimeZone(id) { return id instanceof Zone ? id : findZone(id) || new Zone('GMT', 0); }
  static ofHours(hours) { return findZone(formatOffset(hours * 3600)); }
  static ofHoursMinutes(hours, minutes) { return findZone(formatOffset(hours * 3600 + minutes * 60)); }
  static ofTotalSeconds(seconds) { return findZone(formatOffset(seconds)); }
  getID() { return this.state.id; }
  getId() { return this.state.id; }
  getOffset(at) { return 1000 * zoneOffsetAt(this, Number(at))[0]; }
  getRawOffset() { return this.getOffset(0); }
  getTotalSeconds() { return this.state.seconds; }
  toZoneId() { return this; }
  normalized() { return this; }
  equals(other) { return other instanceof Zone && other.state.id === this.state.id; }
  hashCode() { return javaHashCode(this.state.id); }
  toString() { return this.state.id; }
}
const formatOffset = (seconds) => {
  if (seconds === 0) return 'Z';
  const all = Math.abs(seconds);
  return `${seconds < 0 ? '-' : '+'}${padTwoDigits(Math.floor(all / 3600))}:${padTwoDigits(Math.floor(all / 60) % 60)}`;
};
const findZone = (id) => {
  const [, name, sign, hours, minutes = '0'] = /^(GMT|UTC|UT)?(?:([-+])(\d\d?):?(\d\d)?)?$/.exec(id) || [];
  if (id === 'Z' || id !== '' && (name || sign)) return new Zone(id, sign ? (sign === '-' ? -60 : 60) * (60 * hours + Number(minutes)) : 0);
  return callHost('zone', id, 0) === null ? null : new Zone(id);
};
const localZone = () => { const [, , id] = callHost('zone', 'Local', 0); return findZone(id) || new Zone('Local'); };
// zoneOffsetAt returns a zone's UTC offset in seconds and its abbreviation at an instant.
const zoneOffsetAt = (zone, at) => (zone.state.seconds === undefined ? callHost('zone', zone.state.id, at) : [zone.state.seconds, zone.state.id]);
const toWallTime = (zone, at) => at + 1000 * zoneOffsetAt(zone, at)[0];
const toEpochMillis = (zone, wallTime) => {
  const guess = wallTime - 1000 * zoneOffsetAt(zone, wallTime)[0];
  return wallTime - 1000 * zoneOffsetAt(zone, guess)[0];
};
const utc = new Zone('UTC', 0);

// Date patterns are shared by DateTimeFormatter and SimpleDateFormat, which differ in only a few letters.
const datePatternToken = /'((?:[^']|'')*)'|([A-Za-z])\2*|[^A-Za-z']+/g;
const parseDatePattern = (pattern, known) => [...pattern.matchAll(datePatternToken)].map(([all, plain, letter]) => {
  if (letter === undefined) return { plain: plain === undefined ? all : plain === '' ? "'" : plain.replace(/''/g, "'") };
  if (!known.includes(letter)) throw illegalArgument(`Illegal pattern character '${letter}'`);
  return { letter, count: all.length };
});
// Month and day names exist only in English, so patterns that use them are rejected for other locales.
const isEnglish = (locale) => locale === null || ['', 'en'].includes(String(locale.getLanguage()));
const requireEnglishNames = (parts, locale) => {
  if (!isEnglish(locale) && parts.some(({ letter, count }) => letter === 'E' || letter === 'a' || 'ML'.includes(letter) && count > 2)) {
    throw javaError('java.lang.UnsupportedOperationException', `month and day names are available only in English, not in ${locale}`);
  }
  return parts;
};
const simpleDateFormatLetters = 'GyYMLwWDdFEuaHkKhmsSzZX';
const dateTimeFormatterLetters = 'GuyYQqMLwWdDEeaHkKhmsSAnNVzOXxZ';
const formatOffsetField = (letter, count, seconds) => {
  if (letter === 'X' && seconds === 0) return 'Z';
  const [hours, minutes] = (seconds === 0 ? '+00:00' : formatOffset(seconds)).split(':');
  if (letter === 'Z' || count === 2) return hours + minutes;
  return count === 1 ? hours + (minutes === '00' ? '' : minutes) : `${hours}:${minutes}`;
};
const formatDateTime = (parts, wallTime, zone, at, isLegacy) => parts.map(({ plain, letter, count }) => {
  if (plain !== undefined) return plain;
  const f = splitWallTime(wallTime);
  const n = (value) => String(value).padStart(count, '0');
  const needed = () => { if (zone === null) throw javaError('java.time.DateTimeException', 'Unable to extract ZoneId from temporal'); return zoneOffsetAt(zone, at); };
  switch (letter) {
    case 'G': return 'AD';
    case 'u': if (isLegacy) return n(f.weekday || 7); // falls through
    case 'y': case 'Y': return count === 2 ? padTwoDigits(f.year % 100) : n(f.year);
    case 'M': case 'L': return count > 3 ? months[f.month - 1] : count === 3 ? months[f.month - 1].slice(0, 3) : n(f.month);
    case 'Q': case 'q': return n(Math.ceil(f.month / 3));
    case 'd': return n(f.day);
    case 'D': return n(dayOfYear(wallTime));
    case 'w': return n(Math.ceil((dayOfYear(wallTime) + splitWallTime(makeWallTime(f.year)).weekday) / 7));
    case 'W': return n(Math.ceil((f.day + splitWallTime(makeWallTime(f.year, f.month)).weekday) / 7));
    case 'F': return n(Math.ceil(f.day / 7));
    case 'E': return count > 3 ? weekdays[f.weekday] : weekdays[f.weekday].slice(0, 3);
    case 'e': return n(f.weekday + 1);
    case 'a': return f.hour < 12 ? 'AM' : 'PM';
    case 'H': return n(f.hour);
    case 'k': return n(f.hour || 24);
    case 'K': return n(f.hour % 12);
    case 'h': return n(f.hour % 12 || 12);
    case 'm': return n(f.minute);
    case 's': return n(f.second);
    case 'S': return isLegacy ? n(f.milli) : String(f.milli).padStart(3, '0').padEnd(count, '0').slice(0, count);
    case 'A': return n(((f.hour * 60 + f.minute) * 60 + f.second) * 1000 + f.milli);
    case 'n': return n(f.milli * 1e6);
    case 'z': return needed()[1];
    case 'V': needed(); return zone.state.id;
    case 'X': case 'x': case 'Z': return formatOffsetField(letter, count, needed()[0]);
  }
  throw illegalArgument(`The pattern letter ${letter} is not supported`);
}).join('');
// parseDateTime parses a string with a parsed pattern, and returns null if the string does not match.
const parseDateTime = (parts, value, isLegacy, strict) => {
  const names = [];
  const source = parts.map(({ plain, letter, count }, i) => {
    if (plain !== undefined) return plain.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');
    names.push(letter);
    const next = parts[i + 1] && parts[i + 1].letter;
    if ('ML'.includes(letter) && count > 2) return `(${months.map((m) => (count > 3 ? m : m.slice(0, 3))).join('|')})`;
    if (letter === 'E') return '([A-Za-z]+)';
    if (letter === 'a') return '(AM|PM)';
    if (letter === 'G') return '(AD|BC)';
    if ('XxZ'.includes(letter)) return '(Z|[-+]\\d\\d:?(?:\\d\\d)?)';
    if ('zV'.includes(letter)) return '([\\w/+:-]+)';
    if (next !== undefined && 'yuMdHhkKmsSD'.includes(next) || !isLegacy && count > 1) return `(\\d{${count}})`;
    return '(\\d+)';
  }).join('');
  const match = new RegExp(`^${source}${strict ? '$' : ''}`, 'i').exec(value);
  if (match === null) return null;
  const read = { y: 1970, M: 1, d: 1, H: 0, m: 0, s: 0, S: 0 };
  let zone = null;
  let half = null;
  names.forEach((letter, i) => {
    const part = match[i + 1];
    if (letter === 'a') half = part.toUpperCase();
    else if ('XxZzV'.includes(letter)) zone = findZone(part) || Zone.getTimeZone(part);
    else if ('ML'.includes(letter) && !/^\d/.test(part)) read.M = months.findIndex((m) => m.slice(0, 3).toLowerCase() === part.slice(0, 3).toLowerCase()) + 1;
    else if (letter === 'u' || letter === 'Y' || letter === 'y') read.y = part.length === 2 ? 2000 + Number(part) - (Number(part) > 46 ? 100 : 0) : Number(part);
    else if ('hK'.includes(letter)) read.H = Number(part) % 12;
    else if (letter === 'k') read.H = Number(part) % 24;
    else if (letter === 'S') read.S = isLegacy ? Number(part) : Number(part.padEnd(3, '0').slice(0, 3));
    else if (letter === 'L') read.M = Number(part);
    else if (Object.hasOwn(read, letter)) read[letter] = Number(part);
  });
  if (half === 'PM') read.H += 12;
  return { ...read, zone, only: names };
};

class SimpleDateFormat extends JavaObject {
  constructor(pattern = 'M/d/yy, h:mm a', locale = null) {
    super();
    Object.defineProperty(this, 'state', { value: { pattern, parts: requireEnglishNames(parseDatePattern(pattern, simpleDateFormatLetters), locale), zone: null, strict: false } });
  }
  setTimeZone(zone) { this.state.zone = zone; }
  getTimeZone() { return this.state.zone || localZone(); }
  setLenient(on) { this.state.strict = !on; }
  toPattern() { return this.state.pattern; }
  applyPattern(pattern) { this.state.pattern = pattern; this.state.parts = parseDatePattern(pattern, simpleDateFormatLetters); }
  format(date) {
    if (typeof date !== 'number' && !(date instanceof SystemDate) && !(date instanceof JavaNumber)) throw illegalArgument('Cannot format given Object as a Date');
    const zone = this.getTimeZone();
    return formatDateTime(this.state.parts, toWallTime(zone, Number(date)), zone, Number(date), true);
  }
  parse(value) {
    const bad = () => javaError('java.text.ParseException', `Unparseable date: "${value}"`);
    const read = parseDateTime(this.state.parts, value, true, false);
    if (read === null) throw bad();
    const wallTime = makeWallTime(read.y, read.M, read.d, read.H, read.m, read.s, read.S);
    const shown = splitWallTime(wallTime);
    if (this.state.strict && (shown.month !== read.M || shown.day !== read.d || shown.hour !== read.H)) throw bad();
    return new JavaDate(toEpochMillis(read.zone || this.getTimeZone(), wallTime));
  }
}

// JavaDate is java.util.Date, implemented as a JavaScript Date with Java's methods.
class JavaDate extends FixedDate {
  constructor(...args) {
    super(...(args.length > 1 ? [args[0] + 1900, ...args.slice(1)] : args));
    if (args.length > 0 && Number.isNaN(this.getTime())) throw illegalArgument(null);
  }
  static from(instant) { return new JavaDate(instant.toEpochMilli()); }
  toJSON() { return String(this); }
  before(other) { return this < other; }
  after(other) { return this > other; }
  equals(other) { return other instanceof SystemDate && Number(this) === Number(other); }
  compareTo(other) { return Math.sign(this - other); }
  hashCode() { return Number(BigInt.asIntN(32, BigInt(Number(this)) ^ BigInt(Number(this)) >> 32n)); }
  toInstant() { return new Instant(Number(this)); }
  getClass() { return getJavaClass(this); }
  toGMTString() { return formatDateTime(parseDatePattern('d MMM yyyy HH:mm:ss', simpleDateFormatLetters), Number(this), utc, 0, true) + ' GMT'; }
  toString() { return formatJavaDate(this); }
  [Symbol.toPrimitive](hint) { return hint === 'string' ? formatJavaDate(this) : Number(this.getTime()); }
}
for (const part of ['Date', 'Day', 'Hours', 'Minutes', 'Month', 'Seconds', 'Time', 'Year']) {
  const { [`get${part}`]: get, [`set${part}`]: set } = SystemDate.prototype;
  JavaDate.prototype[`get${part}`] = function read() { return get.call(this); };
  if (set) JavaDate.prototype[`set${part}`] = function write(n) { set.call(this, n); };
}
const formatJavaDate = (date) => { const zone = localZone(); return formatDateTime(parseDatePattern('EEE MMM dd HH:mm:ss zzz yyyy', simpleDateFormatLetters), toWallTime(zone, date.getTime()), zone, date.getTime(), true); };

// Unit is a ChronoUnit, with its length in milliseconds and, for months and longer units, in months.
class Unit extends JavaObject {
  constructor(name, millis, count) { super(); Object.defineProperty(this, 'state', { value: { name, millis, months: count } }); }
  between(from, to) { return from.until(to, this); }
  getDuration() { return new Duration(this.state.millis); }
  name() { return this.state.name.toUpperCase(); }
  toString() { return this.state.name; }
  valueOf() { return this.state.millis / 1000; }
}
const units = Object.fromEntries(Object.entries({ Nanos: 1e-6, Micros: 1e-3, Millis: 1, Seconds: 1e3, Minutes: 6e4, Hours: 36e5, HalfDays: 432e5, Days: millisPerDay, Weeks: 7 * millisPerDay }).map(([name, n]) => [name === 'HalfDays' ? 'HALF_DAYS' : name.toUpperCase(), new Unit(name, n)]));
for (const [name, n] of Object.entries({ Months: 1, Years: 12, Decades: 120, Centuries: 1200 })) units[name.toUpperCase()] = new Unit(name, n * millisPerDay * 30.436875, n);

// Duration stores milliseconds. It converts to a number as minutes, the unit of AM's session timeouts.
class Duration extends JavaObject {
  constructor(millis) { super(); Object.defineProperty(this, 'millis', { value: millis }); }
  static of(n, unit) { return new Duration(n * unit.state.millis); }
  static between(from, to) { return new Duration(Number(to.at) - Number(from.at)); }
  static parse(value) {
    const [, sign, days = 0, hours = 0, minutes = 0, seconds = 0] = /^([-+])?P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?)?$/i.exec(value) || [];
    if (!/\d/.test(value) || !/^[-+]?P/i.test(value)) throw dateParseError(value);
    return new Duration((sign === '-' ? -1 : 1) * (((days * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000);
  }
  toMillis() { return this.millis; }
  toSeconds() { return Math.floor(this.millis / 1e3); }
  getSeconds() { return Math.floor(this.millis / 1e3); }
  toMinutes() { return Math.trunc(this.millis / 6e4); }
  toHours() { return Math.trunc(this.millis / 36e5); }
  toDays() { return Math.trunc(this.millis / millisPerDay); }
  getNano() { return (this.millis % 1e3 + 1e3) % 1e3 * 1e6; }
  plus(other, unit = undefined) { return new Duration(this.millis + (unit ? other * unit.state.millis : other.millis)); }
  minus(other, unit = undefined) { return new Duration(this.millis - (unit ? other * unit.state.millis : other.millis)); }
  multipliedBy(n) { return new Duration(this.millis * n); }
  dividedBy(n) { return new Duration(this.millis / n); }
  negated() { return new Duration(-this.millis); }
  abs() { return new Duration(Math.abs(this.millis)); }
  isNegative() { return this.millis < 0; }
  isZero() { return this.millis === 0; }
  compareTo(other) { return Math.sign(this.millis - other.millis); }
  equals(other) { return other instanceof Duration && other.millis === this.millis; }
  hashCode() { return javaHashCode(this.millis); }
  valueOf() { return this.millis / 6e4; }
  toString() {
    if (this.millis === 0) return 'PT0S';
    const [hours, minutes, seconds] = [Math.trunc(this.millis / 36e5), Math.trunc(this.millis / 6e4) % 60, this.millis % 6e4 / 1e3];
    return `PT${hours ? `${hours}H` : ''}${minutes ? `${minutes}M` : ''}${seconds ? `${seconds}S` : ''}`;
  }
}
for (const [name, unit] of Object.entries({ ofDays: 'DAYS', ofHours: 'HOURS', ofMinutes: 'MINUTES', ofSeconds: 'SECONDS', ofMillis: 'MILLIS' })) {
  Duration[name] = (n) => new Duration(n * units[unit].state.millis);
}
for (const unit of ['DAYS', 'HOURS', 'MINUTES', 'SECONDS', 'MILLIS']) {
  const name = unit[0] + unit.slice(1).toLowerCase();
  Duration.prototype[`plus${name}`] = function plus(n) { return new Duration(this.millis + n * units[unit].state.millis); };
  Duration.prototype[`minus${name}`] = function minus(n) { return new Duration(this.millis - n * units[unit].state.millis); };
}

class Period extends JavaObject {
  constructor(years, count, days) { super(); Object.defineProperty(this, 'state', { value: [years, count, days] }); }
  static of(years, count, days) { return new Period(years, count, days); }
  static ofYears(n) { return new Period(n, 0, 0); }
  static ofMonths(n) { return new Period(0, n, 0); }
  static ofWeeks(n) { return new Period(0, 0, 7 * n); }
  static ofDays(n) { return new Period(0, 0, n); }
  normalized() { const [years, count, days] = this.state; const all = 12 * years + count; return new Period(Math.trunc(all / 12), all % 12, days); }
  static parse(value) {
    const [all, sign, years = 0, count = 0, weeks = 0, days = 0] = /^([-+])?P(?:([-+]?\d+)Y)?(?:([-+]?\d+)M)?(?:([-+]?\d+)W)?(?:([-+]?\d+)D)?$/i.exec(value) || [];
    if (all === undefined || !/\d/.test(all)) throw javaError('java.time.format.DateTimeParseException', 'Text cannot be parsed to a Period');
    const by = sign === '-' ? -1 : 1;
    return new Period(by * years, by * count, by * (7 * weeks + Number(days)));
  }
  static between(from, to) {
    const all = from.until(to, units.MONTHS);
    return new Period(Math.trunc(all / 12), all % 12, from.plus(all, units.MONTHS).until(to, units.DAYS));
  }
  getYears() { return this.state[0]; }
  getMonths() { return this.state[1]; }
  getDays() { return this.state[2]; }
  toTotalMonths() { return 12 * this.state[0] + this.state[1]; }
  isNegative() { return this.state.some((n) => n < 0); }
  isZero() { return this.state.every((n) => n === 0); }
  equals(other) { return other instanceof Period && String(other) === String(this); }
  toString() { return this.isZero() ? 'P0D' : `P${this.state.map((n, i) => (n ? `${n}${'YMD'[i]}` : '')).join('')}`; }
}

// CalendarEnum is a constant of the enums Month and DayOfWeek.
class CalendarEnum extends JavaObject {
  constructor(name, value, all) { super(); Object.defineProperty(this, 'state', { value: { name, value, all } }); }
  getValue() { return this.state.value; }
  name() { return this.state.name.toUpperCase(); }
  ordinal() { return this.state.value - 1; }
  getDisplayName(style, locale) { return String(style).startsWith('SHORT') ? this.state.name.slice(0, 3) : String(style).startsWith('NARROW') ? this.state.name[0] : this.state.name; }
  plus(n) { return this.state.all[((this.state.value - 1 + n) % this.state.all.length + this.state.all.length) % this.state.all.length]; }
  minus(n) { return this.plus(-n); }
  compareTo(other) { return this.state.value - other.state.value; }
  toString() { return this.state.name.toUpperCase(); }
}
const newCalendarEnums = (names) => { const all = []; names.forEach((name, i) => all.push(new CalendarEnum(name, i + 1, all))); return all; };
const monthNames = newCalendarEnums(months);
const dayNames = newCalendarEnums([...weekdays.slice(1), 'Sunday']);

// Temporal is the base of the java.time types. It stores a wall time and an optional zone; "at" is the
// instant in Unix milliseconds.
class Temporal extends JavaObject {
  constructor(wallTime, zone = null) { super(); Object.defineProperty(this, 'state', { value: { wallTime, zone, f: splitWallTime(wallTime) } }); }
  with(wallTime) { return typeof wallTime === 'function' ? wallTime(this) : new (Object.getPrototypeOf(this).constructor)(wallTime, this.state.zone); }
  plus(n, unit = undefined) {
    if (unit === undefined) {
      if (n instanceof Duration) return this.plusWallMillis(n.millis);
      return this.plus(n.toTotalMonths(), units.MONTHS).plusWallMillis(n.getDays() * millisPerDay);
    }
    if (unit.state.months === undefined) return this.plusWallMillis(n * unit.state.millis);
    const { year, month, day: date, hour, minute, second, milli } = this.state.f;
    const all = year * 12 + month - 1 + n * unit.state.months;
    const [y, m] = [Math.floor(all / 12), (all % 12 + 12) % 12 + 1];
    return this.with(makeWallTime(y, m, Math.min(date, daysInMonth(y, m)), hour, minute, second, milli));
  }
  minus(n, unit = undefined) { return unit === undefined ? (n instanceof Duration ? this.plusWallMillis(-n.millis) : this.plus(-n.toTotalMonths(), units.MONTHS).plusWallMillis(-n.getDays() * millisPerDay)) : this.plus(-n, unit); }
  plusWallMillis(millis) { return this.with(this.state.wallTime + millis); }
  until(other, unit) {
    const to = other.state.wallTime;
    if (unit.state.months === undefined) return Math.trunc((to - this.state.wallTime) / unit.state.millis);
    const [a, b] = [this.state.f, splitWallTime(to)];
    let all = b.year * 12 + b.month - a.year * 12 - a.month;
    const rest = (f, wallTime) => f.day * millisPerDay + (wallTime % millisPerDay + millisPerDay) % millisPerDay;
    if (all > 0 && rest(b, to) < rest(a, this.state.wallTime)) all--;
    if (all < 0 && rest(b, to) > rest(a, this.state.wallTime)) all++;
    return Math.trunc(all / unit.state.months);
  }
  truncatedTo(unit) { return this.with(Math.floor(this.state.wallTime / unit.state.millis) * unit.state.millis); }
  isBefore(other) { return this.compareTo(other) < 0; }
  isAfter(other) { return this.compareTo(other) > 0; }
  isEqual(other) { return this.compareTo(other) === 0; }
  compareTo(other) { return Math.sign(this.at - other.at); }
  equals(other) { return other instanceof Temporal && javaClassName(other) === javaClassName(this) && String(other) === String(this); }
  hashCode() { return javaHashCode(this.state.wallTime); }
  valueOf() { return this.at; }
}
Object.defineProperty(Temporal.prototype, 'at', { get() { return this.state.zone === null ? this.state.wallTime : toEpochMillis(this.state.zone, this.state.wallTime); } });
for (const [name, field] of Object.entries({ getYear: 'year', getMonthValue: 'month', getDayOfMonth: 'day', getHour: 'hour', getMinute: 'minute', getSecond: 'second' })) {
  Temporal.prototype[name] = function read() { return this.state.f[field]; };
}
for (const unit of ['YEARS', 'MONTHS', 'WEEKS', 'DAYS', 'HOURS', 'MINUTES', 'SECONDS', 'MILLIS']) {
  const name = unit[0] + unit.slice(1).toLowerCase();
  Temporal.prototype[`plus${name}`] = function plus(n) { return this.plus(n, units[unit]); };
  Temporal.prototype[`minus${name}`] = function minus(n) { return this.plus(-n, units[unit]); };
}
const formatISODate = (f) => `${String(f.year).padStart(4, '0')}-${padTwoDigits(f.month)}-${padTwoDigits(f.day)}`;
const formatISOSeconds = (f, always) => `${f.second || f.milli || always ? `:${padTwoDigits(f.second)}` : ''}${f.milli ? `.${String(f.milli).padStart(3, '0')}` : ''}`;
const formatISOTime = (f, always = false) => `${padTwoDigits(f.hour)}:${padTwoDigits(f.minute)}${formatISOSeconds(f, always)}`;
// parseISO parses an ISO 8601 value. wanted lists the required parts: d (date), t (time) and z (zone).
const parseISO = (value, wanted) => {
  const match = /^(?:(\d{4})-(\d\d)-(\d\d))?(T)?(?:(\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?)?(Z|[-+]\d\d:?(?:\d\d)?)?(?:\[([\w/+:-]+)\])?$/i.exec(value);
  const parts = match && `${match[1] ? 'd' : ''}${match[5] ? 't' : ''}${match[9] ? 'z' : ''}`;
  if (match === null || parts !== wanted || Boolean(match[4]) !== (wanted[0] === 'd' && wanted.includes('t'))) throw dateParseError(value);
  const [, y = 1970, mo = 1, d = 1, , h = 0, mi = 0, s = 0, part = '0', offset, id] = match;
  return { wallTime: validateParsedWallTime(value, Number(y), Number(mo), Number(d), Number(h), Number(mi), Number(s), Math.trunc(`0.${part}` * 1000 + 1e-6)), zone: offset === undefined ? null : Zone.of(id || offset) };
};
const parseTemporal = (value, wanted, formatter) => (formatter === null ? parseISO(value, wanted) : formatter.read(value));
const currentWallTime = (zone) => { const where = zone instanceof Clock ? zone.state : zone || localZone(); return toWallTime(where, clock); };

class Instant extends Temporal {
  constructor(at) { super(at, utc); }
  static now(from = null) { return new Instant(clock); }
  static ofEpochMilli(n) { return new Instant(n); }
  static ofEpochSecond(n, nanos = 0) { return new Instant(n * 1000 + Math.trunc(nanos / 1e6)); }
  static parse(value) { const { wallTime, zone } = parseISO(value, 'dtz'); return new Instant(toEpochMillis(zone, wallTime)); }
  static from(temporal) { return new Instant(temporal.at); }
  toEpochMilli() { return this.state.wallTime; }
  getEpochSecond() { return Math.floor(this.state.wallTime / 1000); }
  getNano() { return this.state.f.milli * 1e6; }
  atZone(zone) { return new ZonedDateTime(toWallTime(zone, this.state.wallTime), zone); }
  atOffset(zone) { return new ZonedDateTime(toWallTime(zone, this.state.wallTime), zone); }
  toString() { return `${formatISODate(this.state.f)}T${formatISOTime(this.state.f, true)}Z`; }
}
class LocalTime extends Temporal {
  constructor(wallTime) { super((wallTime % millisPerDay + millisPerDay) % millisPerDay); }
  static now(zone = null) { return new LocalTime(currentWallTime(zone)); }
  static of(hour, minute, second = 0, nano = 0) { return new LocalTime(validateWallTime(1970, 1, 1, hour, minute, second, nano / 1e6)); }
  static parse(value, formatter = null) { return new LocalTime(parseTemporal(value, 't', formatter).wallTime); }
  toSecondOfDay() { return Math.floor(this.state.wallTime / 1000); }
  format(formatter) { return formatter.format(this); }
  toString() { return formatISOTime(this.state.f); }
}
// DatedTemporal is the base of the java.time types that have a date.
class DatedTemporal extends Temporal {
  getMonth() { return monthNames[this.state.f.month - 1]; }
  getDayOfWeek() { return dayNames[(this.state.f.weekday + 6) % 7]; }
  getDayOfYear() { return dayOfYear(this.state.wallTime); }
  withYear(n) { return this.plus(n - this.state.f.year, units.YEARS); }
  withMonth(n) { return this.plus(n - this.state.f.month, units.MONTHS); }
  withDayOfMonth(n) { const { f } = this.state; validateWallTime(f.year, f.month, n); return this.plusWallMillis((n - f.day) * millisPerDay); }
  format(formatter) { return formatter.format(this); }
}
class LocalDate extends DatedTemporal {
  constructor(wallTime) { super(Math.floor(wallTime / millisPerDay) * millisPerDay); }
  static now(zone = null) { return new LocalDate(currentWallTime(zone)); }
  static of(year, month, date) { return new LocalDate(validateWallTime(year, month instanceof CalendarEnum ? month.getValue() : month, date)); }
  static ofEpochDay(n) { return new LocalDate(n * millisPerDay); }
  static ofInstant(instant, zone) { return new LocalDate(toWallTime(zone, instant.at)); }
  static parse(value, formatter = null) { return new LocalDate(parseTemporal(value, 'd', formatter).wallTime); }
  lengthOfMonth() { return daysInMonth(this.state.f.year, this.state.f.month); }
  lengthOfYear() { return this.isLeapYear() ? 366 : 365; }
  isLeapYear() { return daysInMonth(this.state.f.year, 2) === 29; }
  toEpochDay() { return this.state.wallTime / millisPerDay; }
  atStartOfDay(zone = null) { return zone === null ? new LocalDateTime(this.state.wallTime) : new ZonedDateTime(this.state.wallTime, zone); }
  atTime(hour, minute = 0, second = 0) { return new LocalDateTime(this.state.wallTime + (hour instanceof LocalTime ? hour.state.wallTime : ((hour * 60 + minute) * 60 + second) * 1000)); }
  until(other, unit = undefined) { return unit === undefined ? Period.between(this, other) : Temporal.prototype.until.call(this, other, unit); }
  toString() { return formatISODate(this.state.f); }
}
class YearMonth extends DatedTemporal {
  constructor(wallTime) { const f = splitWallTime(wallTime); super(makeWallTime(f.year, f.month)); }
  static now(zone = null) { return new YearMonth(currentWallTime(zone)); }
  static of(year, month) { return new YearMonth(validateWallTime(year, month instanceof CalendarEnum ? month.getValue() : month, 1)); }
  static from(time) { return new YearMonth(time.state.wallTime); }
  static parse(value, formatter = null) { return new YearMonth(formatter === null ? parseISO(`${value}-01`, 'd').wallTime : formatter.read(value).wallTime); }
  lengthOfMonth() { return daysInMonth(this.state.f.year, this.state.f.month); }
  atDay(n) { return LocalDate.of(this.state.f.year, this.state.f.month, n); }
  atEndOfMonth() { return this.atDay(this.lengthOfMonth()); }
  toString() { return formatISODate(this.state.f).slice(0, 7); }
}
class Year extends JavaObject {
  constructor(year) { super(); Object.defineProperty(this, 'year', { value: year }); }
  static now(zone = null) { return new Year(splitWallTime(currentWallTime(zone)).year); }
  static of(year) { return new Year(year); }
  static isLeap(year) { return daysInMonth(year, 2) === 29; }
  isLeap() { return daysInMonth(this.year, 2) === 29; }
  length() { return this.isLeap() ? 366 : 365; }
  getValue() { return this.year; }
  atDay(n) { return new LocalDate(makeWallTime(this.year, 1, n)); }
  plusYears(n) { return new Year(this.year + n); }
  minusYears(n) { return new Year(this.year - n); }
  toString() { return String(this.year); }
}
class LocalDateTime extends DatedTemporal {
  static now(zone = null) { return new LocalDateTime(currentWallTime(zone)); }
  static of(year, month, date, hour = 0, minute = 0, second = 0, nano = 0) {
    return year instanceof LocalDate ? year.atTime(month) : new LocalDateTime(validateWallTime(year, month instanceof CalendarEnum ? month.getValue() : month, date, hour, minute, second, nano / 1e6));
  }
  static ofInstant(instant, zone) { return new LocalDateTime(toWallTime(zone, instant.at)); }
  static ofEpochSecond(n, nano, zone) { return new LocalDateTime(toWallTime(zone, n * 1000 + nano / 1e6)); }
  static parse(value, formatter = null) { return new LocalDateTime(parseTemporal(value, 'dt', formatter).wallTime); }
  toLocalDate() { return new LocalDate(this.state.wallTime); }
  toLocalTime() { return new LocalTime(this.state.wallTime); }
  atZone(zone) { return new ZonedDateTime(this.state.wallTime, zone); }
  atOffset(zone) { return new ZonedDateTime(this.state.wallTime, zone); }
  toInstant(zone) { return new Instant(toEpochMillis(zone, this.state.wallTime)); }
  toEpochSecond(zone) { return Math.floor(toEpochMillis(zone, this.state.wallTime) / 1000); }
  toString() { return `${formatISODate(this.state.f)}T${formatISOTime(this.state.f)}`; }
}
class ZonedDateTime extends DatedTemporal {
  // A wall time that a daylight saving transition skips is moved to a valid time.
  constructor(wallTime, zone) { super(toWallTime(zone, toEpochMillis(zone, wallTime)), zone); }
  static now(zone = null) { const where = zone instanceof Clock ? zone.state : zone || localZone(); return new ZonedDateTime(currentWallTime(where), where); }
  static of(date, time, ...more) {
    if (more.length > 1) return new ZonedDateTime(LocalDateTime.of(date, time, ...more.slice(0, -1)).state.wallTime, more[more.length - 1]);
    return new ZonedDateTime(date.state.wallTime + (time instanceof Zone ? 0 : time.state.wallTime), more[0] || time);
  }
  static ofInstant(instant, zone) { return new ZonedDateTime(toWallTime(zone, instant.at), zone); }
  static parse(value, formatter = null) {
    const { wallTime, zone } = parseTemporal(value, 'dtz', formatter);
    if (zone === null) throw dateParseError(value);
    return new ZonedDateTime(wallTime, zone);
  }
  toInstant() { return new Instant(this.at); }
  toEpochSecond() { return Math.floor(this.at / 1000); }
  toLocalDate() { return new LocalDate(this.state.wallTime); }
  toLocalTime() { return new LocalTime(this.state.wallTime); }
  toLocalDateTime() { return new LocalDateTime(this.state.wallTime); }
  toOffsetDateTime() { return this; }
  getZone() { return this.state.zone; }
  getOffset() { return Zone.ofTotalSeconds(zoneOffsetAt(this.state.zone, this.at)[0]); }
  withZoneSameInstant(zone) { return this.toInstant().atZone(zone); }
  withZoneSameLocal(zone) { return new ZonedDateTime(this.state.wallTime, zone); }
  withOffsetSameInstant(zone) { return this.toInstant().atZone(zone); }
  until(other, unit) { return unit.state.months === undefined ? Math.trunc((other.at - this.at) / unit.state.millis) : Temporal.prototype.until.call(this, other, unit); }
  toString() { return `${formatISODate(this.state.f)}T${formatISOTime(this.state.f)}${this.getOffset()}${/^(Z|[-+].*)$/.test(this.state.zone.state.id) ? '' : `[${this.state.zone.state.id}]`}`; }
}
class Clock extends JavaObject {
  constructor(zone) { super(); Object.defineProperty(this, 'state', { value: zone }); }
  static systemUTC() { return new Clock(new Zone('Z', 0)); }
  static systemDefaultZone() { return new Clock(localZone()); }
  static system(zone) { return new Clock(zone); }
  getZone() { return this.state; }
  millis() { return clock; }
  instant() { return new Instant(clock); }
  toString() { return `SystemClock[${this.state}]`; }
}

class DateTimeFormatter extends JavaObject {
  // If form is set, that function formats values, and the pattern is used only for parsing.
  constructor(pattern, form = null, zone = null) { super(); Object.defineProperty(this, 'state', { value: { parts: parseDatePattern(pattern, dateTimeFormatterLetters), pattern, form, zone } }); }
  static ofPattern(pattern, locale = null) { requireEnglishNames(parseDatePattern(pattern, dateTimeFormatterLetters), locale); return new DateTimeFormatter(pattern); }
  withZone(zone) { return new DateTimeFormatter(this.state.pattern, this.state.form, zone); }
  withLocale(locale) { requireEnglishNames(this.state.parts, locale); return this; }
  format(temporal) {
    const { parts, form } = this.state;
    let time = temporal;
    if (this.state.zone !== null && time.state.zone !== null) time = new ZonedDateTime(toWallTime(this.state.zone, time.at), this.state.zone);
    if (form !== null) return form(time);
    const missing = (names, field) => { if (parts.some(({ letter }) => letter && names.includes(letter))) throw javaError('java.time.temporal.UnsupportedTemporalTypeException', `Unsupported field: ${field}`); };
    if (time instanceof Instant || time instanceof LocalTime) missing('yuMLdDEeQqYw', 'YearOfEra');
    if (time instanceof Instant || time instanceof LocalDate) missing('HhKkmsSaAn', 'HourOfDay');
    return formatDateTime(parts, time.state.wallTime, time.state.zone || this.state.zone, time.at, false);
  }
  read(value) {
    const read = parseDateTime(this.state.parts, value, false, true);
    if (read === null) throw dateParseError(value);
    return { wallTime: validateParsedWallTime(value, read.y, read.M, read.d, read.H, read.m, read.s, read.S), zone: read.zone || this.state.zone };
  }
  parse(value) { const { wallTime, zone } = this.read(value); return zone === null ? new LocalDateTime(wallTime) : new ZonedDateTime(wallTime, zone); }
  toString() { return this.state.pattern; }
}
const formatISODateTime = (time) => `${formatISODate(time.state.f)}T${formatISOTime(time.state.f, true)}`;
defineConstants(DateTimeFormatter, {
  ISO_LOCAL_DATE: new DateTimeFormatter('uuuu-MM-dd'), ISO_DATE: new DateTimeFormatter('uuuu-MM-dd'), BASIC_ISO_DATE: new DateTimeFormatter('uuuuMMdd'),
  ISO_LOCAL_TIME: new DateTimeFormatter('HH:mm:ss', (time) => formatISOTime(time.state.f, true)),
  ISO_LOCAL_DATE_TIME: new DateTimeFormatter("uuuu-MM-dd'T'HH:mm:ss", formatISODateTime),
  ISO_INSTANT: new DateTimeFormatter("uuuu-MM-dd'T'HH:mm:ssX", (time) => String(new Instant(time.at))),
  ISO_OFFSET_DATE_TIME: new DateTimeFormatter("uuuu-MM-dd'T'HH:mm:ssXXX", (time) => formatISODateTime(time) + time.getOffset()),
  ISO_ZONED_DATE_TIME: new DateTimeFormatter("uuuu-MM-dd'T'HH:mm:ssXXX", (time) => formatISODateTime(time) + String(time).replace(/^.{16}[\d:.]*/, '')),
  ISO_DATE_TIME: new DateTimeFormatter("uuuu-MM-dd'T'HH:mm:ss", (time) => formatISODateTime(time) + (time.state.zone === null ? '' : String(time).replace(/^.{16}[\d:.]*/, ''))),
  RFC_1123_DATE_TIME: new DateTimeFormatter("EEE, d MMM uuuu HH:mm:ss 'GMT'", (time) => {
    const seconds = zoneOffsetAt(time.state.zone || utc, time.at)[0];
    return formatDateTime(parseDatePattern('EEE, d MMM uuuu HH:mm:ss ', dateTimeFormatterLetters), time.state.wallTime, null, 0, false) + (seconds === 0 ? 'GMT' : formatOffsetField('Z', 1, seconds));
  }),
});

// TemporalAdjusters, such as firstDayOfMonth and next.
const dayOfMonthAdjuster = (n) => (time) => time.plusWallMillis((n(time.state.f) - time.state.f.day) * millisPerDay);
const weekdayAdjuster = (direction, minDays) => (wanted) => (time) => {
  let n = (direction * (wanted.getValue() - (time.state.f.weekday || 7)) + 7) % 7;
  if (n < minDays) n += 7;
  return time.plusWallMillis(direction * n * millisPerDay);
};
const adjusters = {
  firstDayOfMonth: () => dayOfMonthAdjuster(() => 1), lastDayOfMonth: () => dayOfMonthAdjuster((f) => daysInMonth(f.year, f.month)), firstDayOfNextMonth: () => dayOfMonthAdjuster((f) => daysInMonth(f.year, f.month) + 1),
  firstDayOfYear: () => (time) => time.plusWallMillis((1 - dayOfYear(time.state.wallTime)) * millisPerDay), lastDayOfYear: () => (time) => time.plusWallMillis((dayOfYear(makeWallTime(time.state.f.year, 12, 31)) - dayOfYear(time.state.wallTime)) * millisPerDay),
  next: weekdayAdjuster(1, 1), nextOrSame: weekdayAdjuster(1, 0), previous: weekdayAdjuster(-1, 1), previousOrSame: weekdayAdjuster(-1, 0),
};

// Calendar is java.util.Calendar: months start at 0, and fields are identified by number.
class Calendar extends JavaObject {
  constructor(...args) {
    super();
    const zone = args[0] instanceof Zone ? args[0] : localZone();
    const [year, month = 0, ...rest] = args;
    Object.defineProperty(this, 'state', { value: { zone, wallTime: typeof year === 'number' ? makeWallTime(year, month + 1, ...rest) : toWallTime(zone, clock) } });
  }
  static getInstance(zone = null, locale = null) { return zone instanceof Zone ? new Calendar(zone) : new Calendar(); }
  getTimeInMillis() { return toEpochMillis(this.state.zone, this.state.wallTime); }
  setTimeInMillis(at) { this.state.wallTime = toWallTime(this.state.zone, at); }
  getTime() { return new JavaDate(this.getTimeInMillis()); }
  setTime(date) { this.setTimeInMillis(Number(date)); }
  setTimeZone(zone) { const at = this.getTimeInMillis(); this.state.zone = zone; this.setTimeInMillis(at); }
  getTimeZone() { return this.state.zone; }
  toInstant() { return new Instant(this.getTimeInMillis()); }
  get(field) {
    const f = splitWallTime(this.state.wallTime);
    const value = { 1: f.year, 2: f.month - 1, 5: f.day, 6: dayOfYear(this.state.wallTime), 7: f.weekday + 1, 9: f.hour < 12 ? 0 : 1, 10: f.hour % 12, 11: f.hour, 12: f.minute, 13: f.second, 14: f.milli }[field];
    if (value === undefined) throw illegalArgument(`The calendar field ${field} is not supported`);
    return value;
  }
  set(field, ...values) {
    const f = splitWallTime(this.state.wallTime);
    if (values.length > 1) { const [month, date, hour = f.hour, minute = f.minute, second = f.second] = values; this.state.wallTime = makeWallTime(field, month + 1, date, hour, minute, second, f.milli); return; }
    const previous = this.get(field);
    this.state.wallTime = field === 1 || field === 2 ? makeWallTime(field === 1 ? values[0] : f.year, field === 2 ? values[0] + 1 : f.month, f.day, f.hour, f.minute, f.second, f.milli)
      : this.state.wallTime + (values[0] - previous) * calendarSteps[field];
  }
  add(field, n) {
    this.state.wallTime = field === 1 || field === 2 ? new LocalDateTime(this.state.wallTime).plus(n, field === 1 ? units.YEARS : units.MONTHS).state.wallTime : this.state.wallTime + n * calendarSteps[field];
  }
  before(other) { return this.getTimeInMillis() < other.getTimeInMillis(); }
  after(other) { return this.getTimeInMillis() > other.getTimeInMillis(); }
  compareTo(other) { return Math.sign(this.getTimeInMillis() - other.getTimeInMillis()); }
}
const calendarSteps = { 5: millisPerDay, 6: millisPerDay, 7: millisPerDay, 10: 36e5, 11: 36e5, 12: 6e4, 13: 1e3, 14: 1 };
defineConstants(Calendar, { YEAR: 1, MONTH: 2, DATE: 5, DAY_OF_MONTH: 5, DAY_OF_YEAR: 6, DAY_OF_WEEK: 7, AM_PM: 9, HOUR: 10, HOUR_OF_DAY: 11, MINUTE: 12, SECOND: 13, MILLISECOND: 14 });
defineConstants(Calendar, Object.fromEntries([...months.map((name, i) => [name.toUpperCase(), i]), ...weekdays.map((name, i) => [name.toUpperCase(), i + 1])]));

defineConstants(Zone, { UTC: new Zone('Z', 0) });
defineConstants(Instant, { EPOCH: new Instant(0) });
defineConstants(Duration, { ZERO: new Duration(0) });
defineConstants(LocalTime, { MIDNIGHT: new LocalTime(0), NOON: new LocalTime(millisPerDay / 2) });
class ChronoUnit extends JavaObject {}
defineConstants(ChronoUnit, units);
const newEnumClass = (all) => defineConstants(class extends JavaObject {
  static of(n) { return all[n - 1]; }
  static values() { return arrayOf('object', all); }
  static valueOf(name = undefined) {
    if (name === undefined) return this;
    return all.find((item) => String(item) === String(name)) || (() => { throw illegalArgument(`No enum constant ${classNames.get(this)}.${name}`); })();
  }
}, Object.fromEntries(all.map((item) => [String(item), item])));
javaClass('java.time.temporal.Temporal', Temporal);
javaClass('java.time.temporal.Temporal', DatedTemporal);
for (const [name, C] of Object.entries({
  'java.util.Date': JavaDate, 'java.util.Calendar': Calendar, 'java.util.GregorianCalendar': Calendar, 'java.util.TimeZone': Zone, 'java.text.SimpleDateFormat': SimpleDateFormat,
  'java.time.Instant': Instant, 'java.time.LocalDate': LocalDate, 'java.time.LocalTime': LocalTime, 'java.time.LocalDateTime': LocalDateTime, 'java.time.ZonedDateTime': ZonedDateTime, 'java.time.OffsetDateTime': ZonedDateTime,
  'java.time.Year': Year, 'java.time.YearMonth': YearMonth, 'java.time.temporal.TemporalAdjusters': Object.assign(class extends JavaObject {}, adjusters), 'java.time.Duration': Duration, 'java.time.Period': Period, 'java.time.Clock': Clock, 'java.time.ZoneId': Zone, 'java.time.ZoneOffset': Zone, 'java.time.temporal.ChronoUnit': ChronoUnit,
  'java.time.format.DateTimeFormatter': DateTimeFormatter, 'java.time.DayOfWeek': newEnumClass(dayNames), 'java.time.Month': newEnumClass(monthNames),
})) javaClass(name, C);
javaClass('java.time.temporal.Unit', Unit);
javaClass('java.time.Named', CalendarEnum);

// Rhino formats JavaScript dates with the zone's abbreviation and with Java's locale formats.
const localDateFormatter = (pattern) => function shown() { const zone = localZone(); return formatDateTime(parseDatePattern(pattern, simpleDateFormatLetters), toWallTime(zone, this.getTime()), zone, this.getTime(), true).replace('+0000 (', '-0000 ('); };
for (const [name, pattern] of Object.entries({
  toString: "EEE MMM dd yyyy HH:mm:ss 'GMT'Z (zzz)", toTimeString: "HH:mm:ss 'GMT'Z (zzz)",
  toLocaleString: 'MMMM d, yyyy h:mm:ss a z', toLocaleDateString: 'MMMM d, yyyy', toLocaleTimeString: 'h:mm:ss a z',
})) {
  const own = SystemDate.prototype[name];
  const show = localDateFormatter(pattern);
  Object.defineProperty(SystemDate.prototype, name, { value: { [name]() { return Number.isNaN(this.getTime()) ? own.call(this) : show.call(this); } }[name], writable: true, configurable: true });
}
