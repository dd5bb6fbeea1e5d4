// Java's times. A time is milliseconds; what a clock on a wall shows is kept as if it were in UTC.
const day = 864e5;
const months = ['January', 'February', 'March', 'April', 'May', 'June', 'July', 'August', 'September', 'October', 'November', 'December'];
const weekdays = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
const two = (n) => String(n).padStart(2, '0');
const unparsed = (value, at = 0) => javaError('java.time.format.DateTimeParseException', `Text '${value}' could not be parsed at index ${at}`);
const clockFace = (at) => {
  const d = new SystemDate(at);
  return { year: d.getUTCFullYear(), month: d.getUTCMonth() + 1, day: d.getUTCDate(), hour: d.getUTCHours(), minute: d.getUTCMinutes(), second: d.getUTCSeconds(), milli: d.getUTCMilliseconds(), weekday: d.getUTCDay() };
};
const faceAt = (year, month = 1, date = 1, hour = 0, minute = 0, second = 0, milli = 0) => {
  const d = new SystemDate(0);
  d.setUTCFullYear(year, month - 1, date);
  return d.setUTCHours(hour, minute, second, milli);
};
const monthDays = (year, month) => clockFace(faceAt(year, month + 1, 0)).day;
const yearDay = (at) => Math.floor((at - faceAt(clockFace(at).year)) / day) + 1;
const exactFace = (year, month, date, hour = 0, minute = 0, second = 0, milli = 0) => {
  const wrong = (name, value) => javaError('java.time.DateTimeException', `Invalid value for ${name}: ${value}`);
  if (!(month >= 1 && month <= 12)) throw wrong('MonthOfYear (valid values 1 - 12)', month);
  if (!(date >= 1 && date <= 31)) throw wrong('DayOfMonth (valid values 1 - 28/31)', date);
  if (date > monthDays(year, month)) throw javaError('java.time.DateTimeException', `Invalid date '${date === 29 ? `February 29' as '${year}' is not a leap year` : `${months[month - 1].toUpperCase()} ${date}'`}`);
  if (!(hour >= 0 && hour <= 23)) throw wrong('HourOfDay (valid values 0 - 23)', hour);
  return faceAt(year, month, date, hour, minute, second, milli);
};
// readFace is exactFace for what has been read from a text.
const readFace = (value, ...parts) => {
  try {
    return exactFace(...parts);
  } catch (e) {
    throw javaError('java.time.format.DateTimeParseException', `Text '${value}' could not be parsed: ${e.getMessage()}`);
  }
};

// Zone is a time zone, in both of Java's forms of it. Go knows the rules of those with names.
class Zone extends JavaObject {
  constructor(id, seconds = undefined) { super(); Object.defineProperty(this, 'is', { value: { id, seconds } }); }
  static of(id) { return zoneOf(id) || (() => { throw javaError('java.time.zone.ZoneRulesException', `Unknown time-zone ID: ${id}`); })(); }
  static systemDefault() { return localZone(); }
  static getDefault() { return localZone(); }
  static getTimeZone(id) { return id instanceof Zone ? id : zoneOf(id) || new Zone('GMT', 0); }
  static ofHours(hours) { return zoneOf(offsetText(hours * 3600)); }
  static ofHoursMinutes(hours, minutes) { return zoneOf(offsetText(hours * 3600 + minutes * 60)); }
  static ofTotalSeconds(seconds) { return zoneOf(offsetText(seconds)); }
  getID() { return this.is.id; }
  getId() { return this.is.id; }
  getOffset(at) { return 1000 * offsetOf(this, Number(at))[0]; }
  getRawOffset() { return this.getOffset(0); }
  getTotalSeconds() { return this.is.seconds; }
  toZoneId() { return this; }
  normalized() { return this; }
  equals(other) { return other instanceof Zone && other.is.id === this.is.id; }
  hashCode() { return codeOf(this.is.id); }
  toString() { return this.is.id; }
}
const offsetText = (seconds) => {
  if (seconds === 0) return 'Z';
  const all = Math.abs(seconds);
  return `${seconds < 0 ? '-' : '+'}${two(Math.floor(all / 3600))}:${two(Math.floor(all / 60) % 60)}`;
};
const zoneOf = (id) => {
  const [, name, sign, hours, minutes = '0'] = /^(GMT|UTC|UT)?(?:([-+])(\d\d?):?(\d\d)?)?$/.exec(id) || [];
  if (id === 'Z' || id !== '' && (name || sign)) return new Zone(id, sign ? (sign === '-' ? -60 : 60) * (60 * hours + Number(minutes)) : 0);
  return ask('zone', id, 0) === null ? null : new Zone(id);
};
const localZone = () => { const [, , id] = ask('zone', 'Local', 0); return zoneOf(id) || new Zone('Local'); };
// offsetOf are the seconds that a zone's clocks are ahead of UTC at a time, and what people call it.
const offsetOf = (zone, at) => (zone.is.seconds === undefined ? ask('zone', zone.is.id, at) : [zone.is.seconds, zone.is.id]);
const shownIn = (zone, at) => at + 1000 * offsetOf(zone, at)[0];
const timeIn = (zone, face) => {
  const guess = face - 1000 * offsetOf(zone, face)[0];
  return face - 1000 * offsetOf(zone, guess)[0];
};
const utc = new Zone('UTC', 0);

// A pattern says how a time is written and read. DateTimeFormatter and SimpleDateFormat differ in few letters.
const letters = /'((?:[^']|'')*)'|([A-Za-z])\2*|[^A-Za-z']+/g;
const fields = (pattern, known) => [...pattern.matchAll(letters)].map(([all, plain, letter]) => {
  if (letter === undefined) return { plain: plain === undefined ? all : plain === '' ? "'" : plain.replace(/''/g, "'") };
  if (!known.includes(letter)) throw illegal(`Illegal pattern character '${letter}'`);
  return { letter, count: all.length };
});
// Names of months and days are there in English. A language whose names a pattern needs is refused.
const isEnglish = (locale) => locale === null || ['', 'en'].includes(String(locale.getLanguage()));
const inEnglish = (parts, locale) => {
  if (!isEnglish(locale) && parts.some(({ letter, count }) => letter === 'E' || letter === 'a' || 'ML'.includes(letter) && count > 2)) {
    throw javaError('java.lang.UnsupportedOperationException', `month and day names are available only in English, not in ${locale}`);
  }
  return parts;
};
const olderLetters = 'GyYMLwWDdFEuaHkKhmsSzZX';
const newerLetters = 'GuyYQqMLwWdDEeaHkKhmsSAnNVzOXxZ';
const offsetShown = (letter, count, seconds) => {
  if (letter === 'X' && seconds === 0) return 'Z';
  const [hours, minutes] = (seconds === 0 ? '+00:00' : offsetText(seconds)).split(':');
  if (letter === 'Z' || count === 2) return hours + minutes;
  return count === 1 ? hours + (minutes === '00' ? '' : minutes) : `${hours}:${minutes}`;
};
const written = (parts, face, zone, at, older) => parts.map(({ plain, letter, count }) => {
  if (plain !== undefined) return plain;
  const f = clockFace(face);
  const n = (value) => String(value).padStart(count, '0');
  const needed = () => { if (zone === null) throw javaError('java.time.DateTimeException', 'Unable to extract ZoneId from temporal'); return offsetOf(zone, at); };
  switch (letter) {
    case 'G': return 'AD';
    case 'u': if (older) return n(f.weekday || 7); // falls through
    case 'y': case 'Y': return count === 2 ? two(f.year % 100) : n(f.year);
    case 'M': case 'L': return count > 3 ? months[f.month - 1] : count === 3 ? months[f.month - 1].slice(0, 3) : n(f.month);
    case 'Q': case 'q': return n(Math.ceil(f.month / 3));
    case 'd': return n(f.day);
    case 'D': return n(yearDay(face));
    case 'w': return n(Math.ceil((yearDay(face) + clockFace(faceAt(f.year)).weekday) / 7));
    case 'W': return n(Math.ceil((f.day + clockFace(faceAt(f.year, f.month)).weekday) / 7));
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
    case 'S': return older ? n(f.milli) : String(f.milli).padStart(3, '0').padEnd(count, '0').slice(0, count);
    case 'A': return n(((f.hour * 60 + f.minute) * 60 + f.second) * 1000 + f.milli);
    case 'n': return n(f.milli * 1e6);
    case 'z': return needed()[1];
    case 'V': needed(); return zone.is.id;
    case 'X': case 'x': case 'Z': return offsetShown(letter, count, needed()[0]);
  }
  throw illegal(`The pattern letter ${letter} is not supported`);
}).join('');
// found reads a text by a pattern, and is null for one that does not fit.
const found = (parts, value, older, strict) => {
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
    if (next !== undefined && 'yuMdHhkKmsSD'.includes(next) || !older && count > 1) return `(\\d{${count}})`;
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
    else if ('XxZzV'.includes(letter)) zone = zoneOf(part) || Zone.getTimeZone(part);
    else if ('ML'.includes(letter) && !/^\d/.test(part)) read.M = months.findIndex((m) => m.slice(0, 3).toLowerCase() === part.slice(0, 3).toLowerCase()) + 1;
    else if (letter === 'u' || letter === 'Y' || letter === 'y') read.y = part.length === 2 ? 2000 + Number(part) - (Number(part) > 46 ? 100 : 0) : Number(part);
    else if ('hK'.includes(letter)) read.H = Number(part) % 12;
    else if (letter === 'k') read.H = Number(part) % 24;
    else if (letter === 'S') read.S = older ? Number(part) : Number(part.padEnd(3, '0').slice(0, 3));
    else if (letter === 'L') read.M = Number(part);
    else if (Object.hasOwn(read, letter)) read[letter] = Number(part);
  });
  if (half === 'PM') read.H += 12;
  return { ...read, zone, only: names };
};

class SimpleDateFormat extends JavaObject {
  constructor(pattern = 'M/d/yy, h:mm a', locale = null) {
    super();
    Object.defineProperty(this, 'is', { value: { pattern, parts: inEnglish(fields(pattern, olderLetters), locale), zone: null, strict: false } });
  }
  setTimeZone(zone) { this.is.zone = zone; }
  getTimeZone() { return this.is.zone || localZone(); }
  setLenient(on) { this.is.strict = !on; }
  toPattern() { return this.is.pattern; }
  applyPattern(pattern) { this.is.pattern = pattern; this.is.parts = fields(pattern, olderLetters); }
  format(date) {
    if (typeof date !== 'number' && !(date instanceof SystemDate) && !(date instanceof JavaNumber)) throw illegal('Cannot format given Object as a Date');
    const zone = this.getTimeZone();
    return written(this.is.parts, shownIn(zone, Number(date)), zone, Number(date), true);
  }
  parse(value) {
    const bad = () => javaError('java.text.ParseException', `Unparseable date: "${value}"`);
    const read = found(this.is.parts, value, true, false);
    if (read === null) throw bad();
    const face = faceAt(read.y, read.M, read.d, read.H, read.m, read.s, read.S);
    const shown = clockFace(face);
    if (this.is.strict && (shown.month !== read.M || shown.day !== read.d || shown.hour !== read.H)) throw bad();
    return new JavaDate(timeIn(read.zone || this.getTimeZone(), face));
  }
}

// JavaDate is JavaScript's date with Java's ways.
class JavaDate extends FixedDate {
  constructor(...args) {
    super(...(args.length > 1 ? [args[0] + 1900, ...args.slice(1)] : args));
    if (args.length > 0 && Number.isNaN(this.getTime())) throw illegal(null);
  }
  static from(instant) { return new JavaDate(instant.toEpochMilli()); }
  toJSON() { return String(this); }
  before(other) { return this < other; }
  after(other) { return this > other; }
  equals(other) { return other instanceof SystemDate && Number(this) === Number(other); }
  compareTo(other) { return Math.sign(this - other); }
  hashCode() { return Number(BigInt.asIntN(32, BigInt(Number(this)) ^ BigInt(Number(this)) >> 32n)); }
  toInstant() { return new Instant(Number(this)); }
  getClass() { return classOf(this); }
  toGMTString() { return written(fields('d MMM yyyy HH:mm:ss', olderLetters), Number(this), utc, 0, true) + ' GMT'; }
  toString() { return dateText(this); }
  [Symbol.toPrimitive](hint) { return hint === 'string' ? dateText(this) : Number(this.getTime()); }
}
for (const part of ['Date', 'Day', 'Hours', 'Minutes', 'Month', 'Seconds', 'Time', 'Year']) {
  const { [`get${part}`]: get, [`set${part}`]: set } = SystemDate.prototype;
  JavaDate.prototype[`get${part}`] = function read() { return get.call(this); };
  if (set) JavaDate.prototype[`set${part}`] = function write(n) { set.call(this, n); };
}
const dateText = (date) => { const zone = localZone(); return written(fields('EEE MMM dd HH:mm:ss zzz yyyy', olderLetters), shownIn(zone, date.getTime()), zone, date.getTime(), true); };

// units are those of java.time, in milliseconds or in months.
class Unit extends JavaObject {
  constructor(name, millis, count) { super(); Object.defineProperty(this, 'is', { value: { name, millis, months: count } }); }
  between(from, to) { return from.until(to, this); }
  getDuration() { return new Duration(this.is.millis); }
  name() { return this.is.name.toUpperCase(); }
  toString() { return this.is.name; }
  valueOf() { return this.is.millis / 1000; }
}
const units = Object.fromEntries(Object.entries({ Nanos: 1e-6, Micros: 1e-3, Millis: 1, Seconds: 1e3, Minutes: 6e4, Hours: 36e5, HalfDays: 432e5, Days: day, Weeks: 7 * day }).map(([name, n]) => [name === 'HalfDays' ? 'HALF_DAYS' : name.toUpperCase(), new Unit(name, n)]));
for (const [name, n] of Object.entries({ Months: 1, Years: 12, Decades: 120, Centuries: 1200 })) units[name.toUpperCase()] = new Unit(name, n * day * 30.436875, n);

// Duration is a number of milliseconds. As a number it is one of minutes, which AM's sessions count.
class Duration extends JavaObject {
  constructor(millis) { super(); Object.defineProperty(this, 'millis', { value: millis }); }
  static of(n, unit) { return new Duration(n * unit.is.millis); }
  static between(from, to) { return new Duration(Number(to.at) - Number(from.at)); }
  static parse(value) {
    const [, sign, days = 0, hours = 0, minutes = 0, seconds = 0] = /^([-+])?P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?)?$/i.exec(value) || [];
    if (!/\d/.test(value) || !/^[-+]?P/i.test(value)) throw unparsed(value);
    return new Duration((sign === '-' ? -1 : 1) * (((days * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000);
  }
  toMillis() { return this.millis; }
  toSeconds() { return Math.floor(this.millis / 1e3); }
  getSeconds() { return Math.floor(this.millis / 1e3); }
  toMinutes() { return Math.trunc(this.millis / 6e4); }
  toHours() { return Math.trunc(this.millis / 36e5); }
  toDays() { return Math.trunc(this.millis / day); }
  getNano() { return (this.millis % 1e3 + 1e3) % 1e3 * 1e6; }
  plus(other, unit = undefined) { return new Duration(this.millis + (unit ? other * unit.is.millis : other.millis)); }
  minus(other, unit = undefined) { return new Duration(this.millis - (unit ? other * unit.is.millis : other.millis)); }
  multipliedBy(n) { return new Duration(this.millis * n); }
  dividedBy(n) { return new Duration(this.millis / n); }
  negated() { return new Duration(-this.millis); }
  abs() { return new Duration(Math.abs(this.millis)); }
  isNegative() { return this.millis < 0; }
  isZero() { return this.millis === 0; }
  compareTo(other) { return Math.sign(this.millis - other.millis); }
  equals(other) { return other instanceof Duration && other.millis === this.millis; }
  hashCode() { return codeOf(this.millis); }
  valueOf() { return this.millis / 6e4; }
  toString() {
    if (this.millis === 0) return 'PT0S';
    const [hours, minutes, seconds] = [Math.trunc(this.millis / 36e5), Math.trunc(this.millis / 6e4) % 60, this.millis % 6e4 / 1e3];
    return `PT${hours ? `${hours}H` : ''}${minutes ? `${minutes}M` : ''}${seconds ? `${seconds}S` : ''}`;
  }
}
for (const [name, unit] of Object.entries({ ofDays: 'DAYS', ofHours: 'HOURS', ofMinutes: 'MINUTES', ofSeconds: 'SECONDS', ofMillis: 'MILLIS' })) {
  Duration[name] = (n) => new Duration(n * units[unit].is.millis);
}
for (const unit of ['DAYS', 'HOURS', 'MINUTES', 'SECONDS', 'MILLIS']) {
  const name = unit[0] + unit.slice(1).toLowerCase();
  Duration.prototype[`plus${name}`] = function plus(n) { return new Duration(this.millis + n * units[unit].is.millis); };
  Duration.prototype[`minus${name}`] = function minus(n) { return new Duration(this.millis - n * units[unit].is.millis); };
}

class Period extends JavaObject {
  constructor(years, count, days) { super(); Object.defineProperty(this, 'is', { value: [years, count, days] }); }
  static of(years, count, days) { return new Period(years, count, days); }
  static ofYears(n) { return new Period(n, 0, 0); }
  static ofMonths(n) { return new Period(0, n, 0); }
  static ofWeeks(n) { return new Period(0, 0, 7 * n); }
  static ofDays(n) { return new Period(0, 0, n); }
  normalized() { const [years, count, days] = this.is; const all = 12 * years + count; return new Period(Math.trunc(all / 12), all % 12, days); }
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
  getYears() { return this.is[0]; }
  getMonths() { return this.is[1]; }
  getDays() { return this.is[2]; }
  toTotalMonths() { return 12 * this.is[0] + this.is[1]; }
  isNegative() { return this.is.some((n) => n < 0); }
  isZero() { return this.is.every((n) => n === 0); }
  equals(other) { return other instanceof Period && String(other) === String(this); }
  toString() { return this.isZero() ? 'P0D' : `P${this.is.map((n, i) => (n ? `${n}${'YMD'[i]}` : '')).join('')}`; }
}

// Named is a month or a day of the week.
class Named extends JavaObject {
  constructor(name, value, all) { super(); Object.defineProperty(this, 'is', { value: { name, value, all } }); }
  getValue() { return this.is.value; }
  name() { return this.is.name.toUpperCase(); }
  ordinal() { return this.is.value - 1; }
  getDisplayName(style, locale) { return String(style).startsWith('SHORT') ? this.is.name.slice(0, 3) : String(style).startsWith('NARROW') ? this.is.name[0] : this.is.name; }
  plus(n) { return this.is.all[((this.is.value - 1 + n) % this.is.all.length + this.is.all.length) % this.is.all.length]; }
  minus(n) { return this.plus(-n); }
  compareTo(other) { return this.is.value - other.is.value; }
  toString() { return this.is.name.toUpperCase(); }
}
const named = (names) => { const all = []; names.forEach((name, i) => all.push(new Named(name, i + 1, all))); return all; };
const monthNames = named(months);
const dayNames = named([...weekdays.slice(1), 'Sunday']);

// Temporal is any time of java.time: at in milliseconds, face what a clock shows then, zone where it is.
class Temporal extends JavaObject {
  constructor(face, zone = null) { super(); Object.defineProperty(this, 'is', { value: { face, zone, f: clockFace(face) } }); }
  with(face) { return typeof face === 'function' ? face(this) : new (Object.getPrototypeOf(this).constructor)(face, this.is.zone); }
  plus(n, unit = undefined) {
    if (unit === undefined) {
      if (n instanceof Duration) return this.moved(n.millis);
      return this.plus(n.toTotalMonths(), units.MONTHS).moved(n.getDays() * day);
    }
    if (unit.is.months === undefined) return this.moved(n * unit.is.millis);
    const { year, month, day: date, hour, minute, second, milli } = this.is.f;
    const all = year * 12 + month - 1 + n * unit.is.months;
    const [y, m] = [Math.floor(all / 12), (all % 12 + 12) % 12 + 1];
    return this.with(faceAt(y, m, Math.min(date, monthDays(y, m)), hour, minute, second, milli));
  }
  minus(n, unit = undefined) { return unit === undefined ? (n instanceof Duration ? this.moved(-n.millis) : this.plus(-n.toTotalMonths(), units.MONTHS).moved(-n.getDays() * day)) : this.plus(-n, unit); }
  moved(millis) { return this.with(this.is.face + millis); }
  until(other, unit) {
    const to = other.is.face;
    if (unit.is.months === undefined) return Math.trunc((to - this.is.face) / unit.is.millis);
    const [a, b] = [this.is.f, clockFace(to)];
    let all = b.year * 12 + b.month - a.year * 12 - a.month;
    const rest = (f, face) => f.day * day + (face % day + day) % day;
    if (all > 0 && rest(b, to) < rest(a, this.is.face)) all--;
    if (all < 0 && rest(b, to) > rest(a, this.is.face)) all++;
    return Math.trunc(all / unit.is.months);
  }
  truncatedTo(unit) { return this.with(Math.floor(this.is.face / unit.is.millis) * unit.is.millis); }
  isBefore(other) { return this.compareTo(other) < 0; }
  isAfter(other) { return this.compareTo(other) > 0; }
  isEqual(other) { return this.compareTo(other) === 0; }
  compareTo(other) { return Math.sign(this.at - other.at); }
  equals(other) { return other instanceof Temporal && nameOf(other) === nameOf(this) && String(other) === String(this); }
  hashCode() { return codeOf(this.is.face); }
  valueOf() { return this.at; }
}
Object.defineProperty(Temporal.prototype, 'at', { get() { return this.is.zone === null ? this.is.face : timeIn(this.is.zone, this.is.face); } });
for (const [name, field] of Object.entries({ getYear: 'year', getMonthValue: 'month', getDayOfMonth: 'day', getHour: 'hour', getMinute: 'minute', getSecond: 'second' })) {
  Temporal.prototype[name] = function read() { return this.is.f[field]; };
}
for (const unit of ['YEARS', 'MONTHS', 'WEEKS', 'DAYS', 'HOURS', 'MINUTES', 'SECONDS', 'MILLIS']) {
  const name = unit[0] + unit.slice(1).toLowerCase();
  Temporal.prototype[`plus${name}`] = function plus(n) { return this.plus(n, units[unit]); };
  Temporal.prototype[`minus${name}`] = function minus(n) { return this.plus(-n, units[unit]); };
}
const dateShown = (f) => `${String(f.year).padStart(4, '0')}-${two(f.month)}-${two(f.day)}`;
const secondsShown = (f, always) => `${f.second || f.milli || always ? `:${two(f.second)}` : ''}${f.milli ? `.${String(f.milli).padStart(3, '0')}` : ''}`;
const timeShown = (f, always = false) => `${two(f.hour)}:${two(f.minute)}${secondsShown(f, always)}`;
// readISO reads what toString writes: a date, a time, both, and where that is.
const readISO = (value, wanted) => {
  const match = /^(?:(\d{4})-(\d\d)-(\d\d))?(T)?(?:(\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?)?(Z|[-+]\d\d:?(?:\d\d)?)?(?:\[([\w/+:-]+)\])?$/i.exec(value);
  const parts = match && `${match[1] ? 'd' : ''}${match[5] ? 't' : ''}${match[9] ? 'z' : ''}`;
  if (match === null || parts !== wanted || Boolean(match[4]) !== (wanted[0] === 'd' && wanted.includes('t'))) throw unparsed(value);
  const [, y = 1970, mo = 1, d = 1, , h = 0, mi = 0, s = 0, part = '0', offset, id] = match;
  return { face: readFace(value, Number(y), Number(mo), Number(d), Number(h), Number(mi), Number(s), Math.trunc(`0.${part}` * 1000 + 1e-6)), zone: offset === undefined ? null : Zone.of(id || offset) };
};
const readBy = (value, wanted, formatter) => (formatter === null ? readISO(value, wanted) : formatter.read(value));
const nowIn = (zone) => { const where = zone instanceof Clock ? zone.is : zone || localZone(); return shownIn(where, clock); };

class Instant extends Temporal {
  constructor(at) { super(at, utc); }
  static now(from = null) { return new Instant(clock); }
  static ofEpochMilli(n) { return new Instant(n); }
  static ofEpochSecond(n, nanos = 0) { return new Instant(n * 1000 + Math.trunc(nanos / 1e6)); }
  static parse(value) { const { face, zone } = readISO(value, 'dtz'); return new Instant(timeIn(zone, face)); }
  static from(temporal) { return new Instant(temporal.at); }
  toEpochMilli() { return this.is.face; }
  getEpochSecond() { return Math.floor(this.is.face / 1000); }
  getNano() { return this.is.f.milli * 1e6; }
  atZone(zone) { return new ZonedDateTime(shownIn(zone, this.is.face), zone); }
  atOffset(zone) { return new ZonedDateTime(shownIn(zone, this.is.face), zone); }
  toString() { return `${dateShown(this.is.f)}T${timeShown(this.is.f, true)}Z`; }
}
class LocalTime extends Temporal {
  constructor(face) { super((face % day + day) % day); }
  static now(zone = null) { return new LocalTime(nowIn(zone)); }
  static of(hour, minute, second = 0, nano = 0) { return new LocalTime(exactFace(1970, 1, 1, hour, minute, second, nano / 1e6)); }
  static parse(value, formatter = null) { return new LocalTime(readBy(value, 't', formatter).face); }
  toSecondOfDay() { return Math.floor(this.is.face / 1000); }
  format(formatter) { return formatter.format(this); }
  toString() { return timeShown(this.is.f); }
}
// Dated are the times that have a date.
class Dated extends Temporal {
  getMonth() { return monthNames[this.is.f.month - 1]; }
  getDayOfWeek() { return dayNames[(this.is.f.weekday + 6) % 7]; }
  getDayOfYear() { return yearDay(this.is.face); }
  withYear(n) { return this.plus(n - this.is.f.year, units.YEARS); }
  withMonth(n) { return this.plus(n - this.is.f.month, units.MONTHS); }
  withDayOfMonth(n) { const { f } = this.is; exactFace(f.year, f.month, n); return this.moved((n - f.day) * day); }
  format(formatter) { return formatter.format(this); }
}
class LocalDate extends Dated {
  constructor(face) { super(Math.floor(face / day) * day); }
  static now(zone = null) { return new LocalDate(nowIn(zone)); }
  static of(year, month, date) { return new LocalDate(exactFace(year, month instanceof Named ? month.getValue() : month, date)); }
  static ofEpochDay(n) { return new LocalDate(n * day); }
  static ofInstant(instant, zone) { return new LocalDate(shownIn(zone, instant.at)); }
  static parse(value, formatter = null) { return new LocalDate(readBy(value, 'd', formatter).face); }
  lengthOfMonth() { return monthDays(this.is.f.year, this.is.f.month); }
  lengthOfYear() { return this.isLeapYear() ? 366 : 365; }
  isLeapYear() { return monthDays(this.is.f.year, 2) === 29; }
  toEpochDay() { return this.is.face / day; }
  atStartOfDay(zone = null) { return zone === null ? new LocalDateTime(this.is.face) : new ZonedDateTime(this.is.face, zone); }
  atTime(hour, minute = 0, second = 0) { return new LocalDateTime(this.is.face + (hour instanceof LocalTime ? hour.is.face : ((hour * 60 + minute) * 60 + second) * 1000)); }
  until(other, unit = undefined) { return unit === undefined ? Period.between(this, other) : Temporal.prototype.until.call(this, other, unit); }
  toString() { return dateShown(this.is.f); }
}
class YearMonth extends Dated {
  constructor(face) { const f = clockFace(face); super(faceAt(f.year, f.month)); }
  static now(zone = null) { return new YearMonth(nowIn(zone)); }
  static of(year, month) { return new YearMonth(exactFace(year, month instanceof Named ? month.getValue() : month, 1)); }
  static from(time) { return new YearMonth(time.is.face); }
  static parse(value, formatter = null) { return new YearMonth(formatter === null ? readISO(`${value}-01`, 'd').face : formatter.read(value).face); }
  lengthOfMonth() { return monthDays(this.is.f.year, this.is.f.month); }
  atDay(n) { return LocalDate.of(this.is.f.year, this.is.f.month, n); }
  atEndOfMonth() { return this.atDay(this.lengthOfMonth()); }
  toString() { return dateShown(this.is.f).slice(0, 7); }
}
class Year extends JavaObject {
  constructor(year) { super(); Object.defineProperty(this, 'year', { value: year }); }
  static now(zone = null) { return new Year(clockFace(nowIn(zone)).year); }
  static of(year) { return new Year(year); }
  static isLeap(year) { return monthDays(year, 2) === 29; }
  isLeap() { return monthDays(this.year, 2) === 29; }
  length() { return this.isLeap() ? 366 : 365; }
  getValue() { return this.year; }
  atDay(n) { return new LocalDate(faceAt(this.year, 1, n)); }
  plusYears(n) { return new Year(this.year + n); }
  minusYears(n) { return new Year(this.year - n); }
  toString() { return String(this.year); }
}
class LocalDateTime extends Dated {
  static now(zone = null) { return new LocalDateTime(nowIn(zone)); }
  static of(year, month, date, hour = 0, minute = 0, second = 0, nano = 0) {
    return year instanceof LocalDate ? year.atTime(month) : new LocalDateTime(exactFace(year, month instanceof Named ? month.getValue() : month, date, hour, minute, second, nano / 1e6));
  }
  static ofInstant(instant, zone) { return new LocalDateTime(shownIn(zone, instant.at)); }
  static ofEpochSecond(n, nano, zone) { return new LocalDateTime(shownIn(zone, n * 1000 + nano / 1e6)); }
  static parse(value, formatter = null) { return new LocalDateTime(readBy(value, 'dt', formatter).face); }
  toLocalDate() { return new LocalDate(this.is.face); }
  toLocalTime() { return new LocalTime(this.is.face); }
  atZone(zone) { return new ZonedDateTime(this.is.face, zone); }
  atOffset(zone) { return new ZonedDateTime(this.is.face, zone); }
  toInstant(zone) { return new Instant(timeIn(zone, this.is.face)); }
  toEpochSecond(zone) { return Math.floor(timeIn(zone, this.is.face) / 1000); }
  toString() { return `${dateShown(this.is.f)}T${timeShown(this.is.f)}`; }
}
class ZonedDateTime extends Dated {
  // A time that clocks pass over is the one after it.
  constructor(face, zone) { super(shownIn(zone, timeIn(zone, face)), zone); }
  static now(zone = null) { const where = zone instanceof Clock ? zone.is : zone || localZone(); return new ZonedDateTime(nowIn(where), where); }
  static of(date, time, ...more) {
    if (more.length > 1) return new ZonedDateTime(LocalDateTime.of(date, time, ...more.slice(0, -1)).is.face, more[more.length - 1]);
    return new ZonedDateTime(date.is.face + (time instanceof Zone ? 0 : time.is.face), more[0] || time);
  }
  static ofInstant(instant, zone) { return new ZonedDateTime(shownIn(zone, instant.at), zone); }
  static parse(value, formatter = null) {
    const { face, zone } = readBy(value, 'dtz', formatter);
    if (zone === null) throw unparsed(value);
    return new ZonedDateTime(face, zone);
  }
  toInstant() { return new Instant(this.at); }
  toEpochSecond() { return Math.floor(this.at / 1000); }
  toLocalDate() { return new LocalDate(this.is.face); }
  toLocalTime() { return new LocalTime(this.is.face); }
  toLocalDateTime() { return new LocalDateTime(this.is.face); }
  toOffsetDateTime() { return this; }
  getZone() { return this.is.zone; }
  getOffset() { return Zone.ofTotalSeconds(offsetOf(this.is.zone, this.at)[0]); }
  withZoneSameInstant(zone) { return this.toInstant().atZone(zone); }
  withZoneSameLocal(zone) { return new ZonedDateTime(this.is.face, zone); }
  withOffsetSameInstant(zone) { return this.toInstant().atZone(zone); }
  until(other, unit) { return unit.is.months === undefined ? Math.trunc((other.at - this.at) / unit.is.millis) : Temporal.prototype.until.call(this, other, unit); }
  toString() { return `${dateShown(this.is.f)}T${timeShown(this.is.f)}${this.getOffset()}${/^(Z|[-+].*)$/.test(this.is.zone.is.id) ? '' : `[${this.is.zone.is.id}]`}`; }
}
class Clock extends JavaObject {
  constructor(zone) { super(); Object.defineProperty(this, 'is', { value: zone }); }
  static systemUTC() { return new Clock(new Zone('Z', 0)); }
  static systemDefaultZone() { return new Clock(localZone()); }
  static system(zone) { return new Clock(zone); }
  getZone() { return this.is; }
  millis() { return clock; }
  instant() { return new Instant(clock); }
  toString() { return `SystemClock[${this.is}]`; }
}

class DateTimeFormatter extends JavaObject {
  // A formatter has a pattern, or else the form that a time has as a text.
  constructor(pattern, form = null, zone = null) { super(); Object.defineProperty(this, 'is', { value: { parts: fields(pattern, newerLetters), pattern, form, zone } }); }
  static ofPattern(pattern, locale = null) { inEnglish(fields(pattern, newerLetters), locale); return new DateTimeFormatter(pattern); }
  withZone(zone) { return new DateTimeFormatter(this.is.pattern, this.is.form, zone); }
  withLocale(locale) { inEnglish(this.is.parts, locale); return this; }
  format(temporal) {
    const { parts, form } = this.is;
    let time = temporal;
    if (this.is.zone !== null && time.is.zone !== null) time = new ZonedDateTime(shownIn(this.is.zone, time.at), this.is.zone);
    if (form !== null) return form(time);
    const missing = (names, field) => { if (parts.some(({ letter }) => letter && names.includes(letter))) throw javaError('java.time.temporal.UnsupportedTemporalTypeException', `Unsupported field: ${field}`); };
    if (time instanceof Instant || time instanceof LocalTime) missing('yuMLdDEeQqYw', 'YearOfEra');
    if (time instanceof Instant || time instanceof LocalDate) missing('HhKkmsSaAn', 'HourOfDay');
    return written(parts, time.is.face, time.is.zone || this.is.zone, time.at, false);
  }
  read(value) {
    const read = found(this.is.parts, value, false, true);
    if (read === null) throw unparsed(value);
    return { face: readFace(value, read.y, read.M, read.d, read.H, read.m, read.s, read.S), zone: read.zone || this.is.zone };
  }
  parse(value) { const { face, zone } = this.read(value); return zone === null ? new LocalDateTime(face) : new ZonedDateTime(face, zone); }
  toString() { return this.is.pattern; }
}
const shownWhole = (time) => `${dateShown(time.is.f)}T${timeShown(time.is.f, true)}`;
constants(DateTimeFormatter, {
  ISO_LOCAL_DATE: new DateTimeFormatter('uuuu-MM-dd'), ISO_DATE: new DateTimeFormatter('uuuu-MM-dd'), BASIC_ISO_DATE: new DateTimeFormatter('uuuuMMdd'),
  ISO_LOCAL_TIME: new DateTimeFormatter('HH:mm:ss', (time) => timeShown(time.is.f, true)),
  ISO_LOCAL_DATE_TIME: new DateTimeFormatter("uuuu-MM-dd'T'HH:mm:ss", shownWhole),
  ISO_INSTANT: new DateTimeFormatter("uuuu-MM-dd'T'HH:mm:ssX", (time) => String(new Instant(time.at))),
  ISO_OFFSET_DATE_TIME: new DateTimeFormatter("uuuu-MM-dd'T'HH:mm:ssXXX", (time) => shownWhole(time) + time.getOffset()),
  ISO_ZONED_DATE_TIME: new DateTimeFormatter("uuuu-MM-dd'T'HH:mm:ssXXX", (time) => shownWhole(time) + String(time).replace(/^.{16}[\d:.]*/, '')),
  ISO_DATE_TIME: new DateTimeFormatter("uuuu-MM-dd'T'HH:mm:ss", (time) => shownWhole(time) + (time.is.zone === null ? '' : String(time).replace(/^.{16}[\d:.]*/, ''))),
  RFC_1123_DATE_TIME: new DateTimeFormatter("EEE, d MMM uuuu HH:mm:ss 'GMT'", (time) => {
    const seconds = offsetOf(time.is.zone || utc, time.at)[0];
    return written(fields('EEE, d MMM uuuu HH:mm:ss ', newerLetters), time.is.face, null, 0, false) + (seconds === 0 ? 'GMT' : offsetShown('Z', 1, seconds));
  }),
});

// Adjusters lead from a date to another near it.
const onDay = (n) => (time) => time.moved((n(time.is.f) - time.is.f.day) * day);
const toWeekday = (way, least) => (wanted) => (time) => {
  let n = (way * (wanted.getValue() - (time.is.f.weekday || 7)) + 7) % 7;
  if (n < least) n += 7;
  return time.moved(way * n * day);
};
const adjusters = {
  firstDayOfMonth: () => onDay(() => 1), lastDayOfMonth: () => onDay((f) => monthDays(f.year, f.month)), firstDayOfNextMonth: () => onDay((f) => monthDays(f.year, f.month) + 1),
  firstDayOfYear: () => (time) => time.moved((1 - yearDay(time.is.face)) * day), lastDayOfYear: () => (time) => time.moved((yearDay(faceAt(time.is.f.year, 12, 31)) - yearDay(time.is.face)) * day),
  next: toWeekday(1, 1), nextOrSame: toWeekday(1, 0), previous: toWeekday(-1, 1), previousOrSame: toWeekday(-1, 0),
};

// Calendar counts months from 0, and names its fields by numbers.
class Calendar extends JavaObject {
  constructor(...args) {
    super();
    const zone = args[0] instanceof Zone ? args[0] : localZone();
    const [year, month = 0, ...rest] = args;
    Object.defineProperty(this, 'is', { value: { zone, face: typeof year === 'number' ? faceAt(year, month + 1, ...rest) : shownIn(zone, clock) } });
  }
  static getInstance(zone = null, locale = null) { return zone instanceof Zone ? new Calendar(zone) : new Calendar(); }
  getTimeInMillis() { return timeIn(this.is.zone, this.is.face); }
  setTimeInMillis(at) { this.is.face = shownIn(this.is.zone, at); }
  getTime() { return new JavaDate(this.getTimeInMillis()); }
  setTime(date) { this.setTimeInMillis(Number(date)); }
  setTimeZone(zone) { const at = this.getTimeInMillis(); this.is.zone = zone; this.setTimeInMillis(at); }
  getTimeZone() { return this.is.zone; }
  toInstant() { return new Instant(this.getTimeInMillis()); }
  get(field) {
    const f = clockFace(this.is.face);
    const value = { 1: f.year, 2: f.month - 1, 5: f.day, 6: yearDay(this.is.face), 7: f.weekday + 1, 9: f.hour < 12 ? 0 : 1, 10: f.hour % 12, 11: f.hour, 12: f.minute, 13: f.second, 14: f.milli }[field];
    if (value === undefined) throw illegal(`The calendar field ${field} is not supported`);
    return value;
  }
  set(field, ...values) {
    const f = clockFace(this.is.face);
    if (values.length > 1) { const [month, date, hour = f.hour, minute = f.minute, second = f.second] = values; this.is.face = faceAt(field, month + 1, date, hour, minute, second, f.milli); return; }
    const was = this.get(field);
    this.is.face = field === 1 || field === 2 ? faceAt(field === 1 ? values[0] : f.year, field === 2 ? values[0] + 1 : f.month, f.day, f.hour, f.minute, f.second, f.milli)
      : this.is.face + (values[0] - was) * calendarSteps[field];
  }
  add(field, n) {
    this.is.face = field === 1 || field === 2 ? new LocalDateTime(this.is.face).plus(n, field === 1 ? units.YEARS : units.MONTHS).is.face : this.is.face + n * calendarSteps[field];
  }
  before(other) { return this.getTimeInMillis() < other.getTimeInMillis(); }
  after(other) { return this.getTimeInMillis() > other.getTimeInMillis(); }
  compareTo(other) { return Math.sign(this.getTimeInMillis() - other.getTimeInMillis()); }
}
const calendarSteps = { 5: day, 6: day, 7: day, 10: 36e5, 11: 36e5, 12: 6e4, 13: 1e3, 14: 1 };
constants(Calendar, { YEAR: 1, MONTH: 2, DATE: 5, DAY_OF_MONTH: 5, DAY_OF_YEAR: 6, DAY_OF_WEEK: 7, AM_PM: 9, HOUR: 10, HOUR_OF_DAY: 11, MINUTE: 12, SECOND: 13, MILLISECOND: 14 });
constants(Calendar, Object.fromEntries([...months.map((name, i) => [name.toUpperCase(), i]), ...weekdays.map((name, i) => [name.toUpperCase(), i + 1])]));

constants(Zone, { UTC: new Zone('Z', 0) });
constants(Instant, { EPOCH: new Instant(0) });
constants(Duration, { ZERO: new Duration(0) });
constants(LocalTime, { MIDNIGHT: new LocalTime(0), NOON: new LocalTime(day / 2) });
class ChronoUnit extends JavaObject {}
constants(ChronoUnit, units);
const enumeration = (all) => constants(class extends JavaObject {
  static of(n) { return all[n - 1]; }
  static values() { return arrayOf('object', all); }
  static valueOf(name = undefined) {
    if (name === undefined) return this;
    return all.find((one) => String(one) === String(name)) || (() => { throw illegal(`No enum constant ${classNames.get(this)}.${name}`); })();
  }
}, Object.fromEntries(all.map((one) => [String(one), one])));
javaClass('java.time.temporal.Temporal', Temporal);
javaClass('java.time.temporal.Temporal', Dated);
for (const [name, C] of Object.entries({
  'java.util.Date': JavaDate, 'java.util.Calendar': Calendar, 'java.util.GregorianCalendar': Calendar, 'java.util.TimeZone': Zone, 'java.text.SimpleDateFormat': SimpleDateFormat,
  'java.time.Instant': Instant, 'java.time.LocalDate': LocalDate, 'java.time.LocalTime': LocalTime, 'java.time.LocalDateTime': LocalDateTime, 'java.time.ZonedDateTime': ZonedDateTime, 'java.time.OffsetDateTime': ZonedDateTime,
  'java.time.Year': Year, 'java.time.YearMonth': YearMonth, 'java.time.temporal.TemporalAdjusters': Object.assign(class extends JavaObject {}, adjusters), 'java.time.Duration': Duration, 'java.time.Period': Period, 'java.time.Clock': Clock, 'java.time.ZoneId': Zone, 'java.time.ZoneOffset': Zone, 'java.time.temporal.ChronoUnit': ChronoUnit,
  'java.time.format.DateTimeFormatter': DateTimeFormatter, 'java.time.DayOfWeek': enumeration(dayNames), 'java.time.Month': enumeration(monthNames),
})) javaClass(name, C);
javaClass('java.time.temporal.Unit', Unit);
javaClass('java.time.Named', Named);

// Dates of JavaScript are written by Rhino with the name of the zone, and with Java's words.
const inZone = (pattern) => function shown() { const zone = localZone(); return written(fields(pattern, olderLetters), shownIn(zone, this.getTime()), zone, this.getTime(), true).replace('+0000 (', '-0000 ('); };
for (const [name, pattern] of Object.entries({
  toString: "EEE MMM dd yyyy HH:mm:ss 'GMT'Z (zzz)", toTimeString: "HH:mm:ss 'GMT'Z (zzz)",
  toLocaleString: 'MMMM d, yyyy h:mm:ss a z', toLocaleDateString: 'MMMM d, yyyy', toLocaleTimeString: 'h:mm:ss a z',
})) {
  const own = SystemDate.prototype[name];
  const show = inZone(pattern);
  Object.defineProperty(SystemDate.prototype, name, { value: { [name]() { return Number.isNaN(this.getTime()) ? own.call(this) : show.call(this); } }[name], writable: true, configurable: true });
}
