// Utility classes of java.lang and java.util, such as StringBuilder, Math, Arrays and Collections.
class StringBuilder extends JavaObject {
  constructor(value = '') { super(); Object.defineProperty(this, 'text', { value: typeof value === 'number' ? '' : String(value), writable: true }); }
  append(x, from = undefined, to = undefined) { this.text += from === undefined ? (isArray(x) ? decodeToString(x) : stringValueOf(x)) : String(x).slice(from, to); return this; }
  insert(at, x) { this.text = this.text.slice(0, at) + stringValueOf(x) + this.text.slice(at); return this; }
  deleteCharAt(at) { this.text = this.text.slice(0, at) + this.text.slice(at + 1); return this; }
  delete(from, to) { this.text = this.text.slice(0, from) + this.text.slice(to); return this; }
  replace(from, to, by) { this.text = this.text.slice(0, from) + by + this.text.slice(to); return this; }
  reverse() { this.text = [...this.text].reverse().join(''); return this; }
  setLength(n) { this.text = this.text.slice(0, n).padEnd(n, '\0'); }
  setCharAt(at, x) { this.text = this.text.slice(0, at) + charOrString(x) + this.text.slice(at + 1); }
  charAt(i) { return StringMethods.prototype.charAt.call(this.text, i); }
  indexOf(value, from = 0) { return this.text.indexOf(value, from); }
  lastIndexOf(value, from = Infinity) { return this.text.lastIndexOf(value, from); }
  substring(from, to = undefined) { return StringMethods.prototype.substring.call(this.text, from, to === undefined ? this.text.length : to); }
  length() { return this.text.length; }
  capacity() { return Math.max(16, this.text.length); }
  isEmpty() { return this.text === ''; }
  toString() { return this.text; }
}
class StringJoiner extends JavaObject {
  constructor(by, before = '', after = '') { super(); Object.defineProperty(this, 'state', { value: { by, before, after, all: [] } }); }
  add(x) { this.state.all.push(stringValueOf(x)); return this; }
  length() { return String(this).length; }
  toString() { const { by, before, after, all } = this.state; return before + all.join(by) + after; }
}
class StringTokenizer extends JavaObject {
  constructor(value, chars = ' \t\n\r\f') { super(); Object.defineProperty(this, 'all', { value: value.split(new RegExp(`[${chars.replace(/[\\\]^-]/g, '\\$&')}]+`)).filter((item) => item !== '') }); }
  hasMoreTokens() { return this.all.length > 0; }
  hasMoreElements() { return this.all.length > 0; }
  nextToken() { requireElement(this.all, 0); return this.all.shift(); }
  nextElement() { return this.nextToken(); }
  countTokens() { return this.all.length; }
}

// JavaString is the java.lang.String constructor. It accepts a char array, a byte array or any other value.
function JavaString(x, ...options) {
  let value = x === undefined ? '' : x;
  if (typeof options[0] === 'number') value = arrayOf(x.kind || 'char', x.slice(options[0], options[0] + options[1]));
  const charset = options[options.length - 1];
  value = charset === undefined || typeof charset === 'number' ? decodeToString(value) : decodeBytes(value, charset);
  return new.target && typeof toJavaString(value) === 'string' ? Object(value) : toJavaString(value);
}
const javaLang = {
  String: Object.assign(JavaString, {
    valueOf: (x) => decodeToString(x), copyValueOf: (x) => decodeToString(x), format: (pattern, ...args) => formatString(String(typeof pattern === 'string' ? pattern : args.shift()), flattenVarargs(args)),
    join: (by, ...all) => (all.length === 1 && typeof all[0] === 'object' ? iterableToArray(all[0]) : all).map(stringValueOf).join(by),
  }),
  StringBuilder, StringBuffer: StringBuilder,
  Boolean: Object.assign(class extends Boolean {
    constructor(value) { super(String(value).toLowerCase() === 'true'); }
  }, { parseBoolean: (x) => String(x).toLowerCase() === 'true', valueOf: (x) => String(x).toLowerCase() === 'true', toString: (x) => (x === undefined ? '[JavaClass java.lang.Boolean]' : String(x)), TRUE: true, FALSE: false }),
  Character: Object.assign(class extends JavaObject {}, Object.fromEntries(Object.entries({
    isDigit: /^\p{Nd}$/u, isLetter: /^\p{L}$/u, isLetterOrDigit: /^[\p{L}\p{Nd}]$/u, isAlphabetic: /^\p{Alphabetic}$/u, isWhitespace: /^\s$/, isUpperCase: /^\p{Lu}$/u, isLowerCase: /^\p{Ll}$/u,
  }).map(([name, kind]) => [name, (sign) => kind.test(charOrString(sign))])), {
    toUpperCase: (sign) => charOrString(sign).toUpperCase().codePointAt(0), toLowerCase: (sign) => charOrString(sign).toLowerCase().codePointAt(0),
    getNumericValue: (sign) => { const n = parseInt(charOrString(sign), 36); return Number.isNaN(n) ? -1 : n; },
    toString: (sign) => (sign === undefined ? '[JavaClass java.lang.Character]' : charOrString(sign)), valueOf: (sign) => charOrString(sign),
  }),
  System: Object.assign(class extends JavaObject {}, {
    currentTimeMillis: () => clock, nanoTime: () => clock * 1e6, lineSeparator: () => '\n', identityHashCode: (x) => javaHashCode(x),
    // Scripts must not read the server's system properties or environment, so all of them appear unset.
    getProperty: (name, other = null) => other, getenv: (name) => null,
    arraycopy(from, at, into, to, count) { for (const [i, x] of [...from].slice(at, at + count).entries()) into[to + i] = x; },
    out: { println() {}, print() {} }, err: { println() {}, print() {} },
  }),
  Thread: Object.assign(class extends JavaObject {}, { sleep: (millis, nanos = 0) => {}, currentThread: () => ({ getName: () => toJavaString('main'), getId: () => 1 }) }),
};
const javaMath = Object.assign(class extends JavaObject {}, Object.fromEntries(Object.getOwnPropertyNames(Math).filter((name) => typeof Math[name] === 'function').map((name) => [name, Math[name]])), {
  round: (n) => Math.floor(Number(n) + 0.5), rint: (n) => { const down = Math.floor(n); return n - down === 0.5 ? down + down % 2 : Math.round(n); }, signum: (n) => Math.sign(n),
  floorMod: (a, b) => (a % b + b) % b, floorDiv: (a, b) => Math.floor(a / b), toRadians: (n) => n / 180 * Math.PI, toDegrees: (n) => n * 180 / Math.PI,
  addExact: (a, b) => a + b, subtractExact: (a, b) => a - b, multiplyExact: (a, b) => a * b, random: () => Math.random(),
  toIntExact(n) { if (Math.abs(n) > 2 ** 31) throw arithmeticError('integer overflow'); return Math.trunc(n); },
});
javaLang.Math = defineConstants(javaMath, { PI: Math.PI, E: Math.E });
javaLang.StrictMath = javaLang.Math;
for (const name of Object.keys(javaLang)) javaClass(`java.lang.${name}`, javaLang[name]);
classes['java.lang.String'] = javaLang.String;
defineConstants(javaLang.String, { CASE_INSENSITIVE_ORDER: compareIgnoringCase });
const isJavaString = (x) => x instanceof JavaStringValue || x instanceof String;
Object.defineProperty(JavaString, Symbol.hasInstance, { value: isJavaString });
javaInterface('java.lang.CharSequence', (x) => isJavaString(x) || x instanceof StringBuilder);

const immutable = { fixed: 'all' };
const copyRange = (values, from, to) => { const all = [...values].slice(from, to); while (all.length < to - from) all.push(values.kind === 'byte' || values.kind === 'char' ? 0 : null); return arrayOf(values.kind || 'object', all); };
const copyInto = (array, values) => { values.forEach((x, i) => { array[i] = x; }); };
const javaUtil = {
  Arrays: {
    asList: (...all) => withListOptions(listOf(flattenVarargs(all)), { fixed: 'size' }), stream: (all) => streamOf(all), equals: (a, b) => a === b || a !== null && b !== null && a.length === b.length && [...a].every((x, i) => javaEquals(x, b[i])),
    toString: (all) => (all === null ? 'null' : `[${[...all].map((x) => (all.kind ? String(x) : stringValueOf(x))).join(', ')}]`), hashCode: (all) => [...all].reduce((h, x) => (Math.imul(31, h) + (typeof x === 'number' ? x : javaHashCode(x))) | 0, 1),
    copyOf: (all, count) => copyRange(all, 0, count), copyOfRange: (all, from, to) => copyRange(all, from, to), fill: (all, x) => { copyInto(all, [...all].map(() => x)); },
    sort: (all, f = null) => { copyInto(all, [...all].sort((a, b) => Number(toComparator(f)(a, b)))); },
  },
  Collections: {
    sort: (all, f = null) => { all.sort(f); }, reverse: (all) => { copyInto(all, [...all].reverse()); }, swap: (all, i, j) => { [all[i], all[j]] = [all[j], all[i]]; },
    shuffle: (all, random = new Random()) => { for (let i = all.length - 1; i > 0; i--) { const j = random.nextInt(i + 1); [all[i], all[j]] = [all[j], all[i]]; } },
    max: (all, f = null) => requireElement([...iterableToArray(all)].sort((a, b) => Number(toComparator(f)(a, b))), -1), min: (all, f = null) => requireElement([...iterableToArray(all)].sort((a, b) => Number(toComparator(f)(a, b))), 0),
    frequency: (all, x) => iterableToArray(all).filter((y) => javaEquals(x, y)).length, addAll: (all, ...more) => all.addAll(flattenVarargs(more)), nCopies: (n, x) => withListOptions(listOf(new Array(n).fill(x)), immutable),
    reverseOrder: () => (a, b) => compare(b, a), disjoint: (a, b) => !iterableToArray(a).some((x) => indexOfElement(iterableToArray(b), x) >= 0),
    emptyList: () => withListOptions(listOf([]), immutable), emptySet: () => setOf([], 'linked', 'all'), emptyMap: () => immutableMap([]),
    singletonList: (x) => withListOptions(listOf([x]), immutable), singleton: (x) => setOf([x], 'linked', 'all'), singletonMap: (key, value) => immutableMap([[key, value]]),
    unmodifiableList: (all) => withListOptions(listOf(all), { ...listOptions.get(all), ...immutable }), unmodifiableCollection: (all) => withListOptions(listOf(all), immutable), synchronizedList: (all) => all, synchronizedMap: (all) => all,
    unmodifiableSet: (all) => setOf(all, 'linked', 'all'), unmodifiableMap: (all) => immutableMap(entriesOf(all)),
  },
  Objects: {
    isNull: (x) => x === null, nonNull: (x) => x !== null, equals: (a, b) => javaEquals(a, b), hash: (...all) => all.reduce((h, x) => (Math.imul(31, h) + javaHashCode(x)) | 0, 1), hashCode: (x) => javaHashCode(x),
    toString: (x, other = 'null') => (x === null ? other : stringValueOf(x)), requireNonNullElse: (x, other) => (x === null ? other : x),
    requireNonNull(x, message = null) { if (x === null) throw javaError('java.lang.NullPointerException', message); return x; },
  },
  StringJoiner, StringTokenizer,
};
for (const name of Object.keys(javaUtil)) javaClass(`java.util.${name}`, typeof javaUtil[name] === 'function' ? javaUtil[name] : Object.assign(class extends JavaObject {}, javaUtil[name]));

// Locale, Charset and TimeUnit, which scripts mostly pass as arguments to other classes.
class Locale extends JavaObject {
  constructor(language, country = '') { super(); Object.defineProperty(this, 'state', { value: [language.toLowerCase(), country.toUpperCase()] }); }
  static forLanguageTag(tag) { return new Locale(...tag.split('-')); }
  static getDefault() { return new Locale('en', 'US'); }
  getLanguage() { return this.state[0]; }
  getCountry() { return this.state[1]; }
  toLanguageTag() { return this.state.filter((item) => item !== '').join('-') || 'und'; }
  equals(other) { return other instanceof Locale && String(other) === String(this); }
  toString() { return this.state.filter((item) => item !== '').join('_'); }
}
defineConstants(javaClass('java.util.Locale', Locale), Object.fromEntries(Object.entries({ ROOT: [''], ENGLISH: ['en'], US: ['en', 'US'], UK: ['en', 'GB'], GERMAN: ['de'], GERMANY: ['de', 'DE'], FRENCH: ['fr'], FRANCE: ['fr', 'FR'] }).map(([name, of]) => [name, new Locale(...of)])));

class Charset extends JavaObject {
  constructor(name) { super(); lookupCharset(name); Object.defineProperty(this, 'called', { value: String(name) }); }
  static forName(name) { return new Charset(name); }
  static defaultCharset() { return new Charset('UTF-8'); }
  name() { return this.called; }
  toString() { return this.called; }
}
javaClass('java.nio.charset.Charset', Charset);
javaClass('java.nio.charset.StandardCharsets', defineConstants(class extends JavaObject {}, { UTF_8: new Charset('UTF-8'), US_ASCII: new Charset('US-ASCII'), ISO_8859_1: new Charset('ISO-8859-1') }));

class TimeUnit extends JavaObject {
  constructor(name, millis) { super(); Object.defineProperty(this, 'state', { value: { name, millis } }); }
  convert(n, unit) { return Math.trunc(n * unit.state.millis / this.state.millis); }
  sleep(n) {}
  name() { return this.state.name; }
  toString() { return this.state.name; }
}
const timeUnits = { MILLISECONDS: 1, SECONDS: 1e3, MINUTES: 6e4, HOURS: 36e5, DAYS: millisPerDay };
for (const [name, millis] of Object.entries({ toMillis: 1, toSeconds: 1e3, toMinutes: 6e4, toHours: 36e5, toDays: millisPerDay })) {
  TimeUnit.prototype[name] = function to(n) { return Math.trunc(n * this.state.millis / millis); };
}
javaClass('java.util.concurrent.TimeUnit', defineConstants(TimeUnit, Object.fromEntries(Object.entries(timeUnits).map(([name, millis]) => [name, new TimeUnit(name, millis)]))));

// Scripts create a zero-filled primitive array by passing a constant such as java.lang.Byte.TYPE to
// Array.newInstance.
for (const [name, kind] of Object.entries({ Byte: 'byte', Character: 'char', Integer: 'int', Long: 'long', Double: 'double' })) defineConstants(classes[`java.lang.${name}`], { TYPE: kind });
javaClass('java.lang.reflect.Array', Object.assign(class extends JavaObject {}, { newInstance: (kind, count) => arrayOf(typeof kind === 'string' ? kind : 'object', new Array(count).fill(typeof kind === 'string' ? 0 : null)) }));

// Functional interfaces. The constructor returns its argument, which is an object that implements the one
// method.
for (const name of ['java.lang.Runnable', 'java.util.Comparator', 'java.util.concurrent.Callable', ...['Function', 'BiFunction', 'Consumer', 'BiConsumer', 'Predicate', 'Supplier', 'UnaryOperator', 'BinaryOperator'].map((item) => `java.util.function.${item}`)]) {
  javaClass(name, class extends JavaObject { constructor(working) { return super() && working; } });
}
Object.assign(classes['java.util.Comparator'], {
  naturalOrder: () => compare, reverseOrder: () => (a, b) => compare(b, a),
  comparing: (f) => { const by = adaptFunction(f); return (a, b) => compare(by(a), by(b)); },
});
