// How the bindings ask Go, and what values become on their way between JavaScript and Java.
const host = globalThis.__host;
delete globalThis.__host;
const ask = (what, ...args) => {
  const answer = JSON.parse(host(what, JSON.stringify(args)));
  if (answer.error !== undefined) throw javaError(answer.class || 'java.lang.RuntimeException', answer.error, answer.code);
  return answer.value === undefined ? null : answer.value;
};

// older says that the script is of the first generation. It gets texts as Java's, the next one as
// JavaScript's.
let older = false;

// here is the world of the run: what does not depend on it is made once, and reads it from here.
let here;

// binders make the bindings of a world.
const binders = [];

// Scripts are told that Java's lists are no arrays. For the bindings they are.
const { isArray } = Array;
Array.isArray = (x) => isArray(x) && !(x instanceof JavaList) && !(x instanceof JavaArray);
const isPlain = (x) => x !== null && typeof x === 'object' && !isArray(x) && [Object.prototype, null].includes(Object.getPrototypeOf(x));

// java is JSON as scripts find Java's values: texts, lists and maps with their methods. Whole numbers of
// maps and lists are Java's, unless a rule says that JavaScript's were put there.
function java(x, rule = plainRule) {
  if (x === undefined || x === null) return null;
  if (typeof x === 'string') return text(x);
  if (isArray(x)) return x instanceof JavaList || x instanceof JavaArray ? x : listOf(x.map((one) => java(one, rule)), { whole: !rule.fractions });
  return isPlain(x) ? mapOf(x, rule) : x;
}
// given is what a script hands over, as Java keeps it; got is what it gets of that.
const given = (x) => (x instanceof JavaText || x instanceof String ? String(x) : x === undefined ? null : x);
const got = (x) => (typeof x === 'string' ? text(x) : x instanceof JavaNumber ? x.valueOf() : x);

// raw is a value as JSON has it. Objects and arrays of a script stay what they are.
function raw(x) {
  if (x === null || typeof x !== 'object') return x;
  if (x instanceof JavaText || x instanceof JavaNumber || x instanceof String) return x.valueOf();
  if (isArray(x)) return [...x].map(raw);
  return x instanceof JavaMap || x instanceof JsonValue ? x.toJSON() : x;
}

// valueText is what Java makes of a value by String.valueOf: a number of JavaScript is a fraction there.
function valueText(x) {
  if (x === null || x === undefined) return 'null';
  return typeof x === 'number' ? fraction(x) : String(x);
}
function fraction(n) {
  const size = Math.abs(n);
  if (n === 0) return Object.is(n, -0) ? '-0.0' : '0.0';
  if (!Number.isFinite(n)) return String(n);
  if (size >= 1e-3 && size < 1e7) return Number.isInteger(n) ? `${n}.0` : String(n);
  const [digits, power] = n.toExponential().split('e');
  return `${digits.includes('.') ? digits : `${digits}.0`}E${Number(power)}`;
}
// jsonText is how AM writes its JSON down for people: { "a": 1.0, "b": [ "c" ] }.
function jsonText(x) {
  if (x instanceof JavaMap) return `{ ${entriesOf(x).map(([key, value]) => `${JSON.stringify(String(key))}: ${jsonText(value)}`).join(', ')} }`;
  if (isArray(x)) return `[ ${[...x].map((_, i) => jsonText(elementOf(x, i))).join(', ')} ]`;
  if (isPlain(x)) return `{ ${Object.keys(x).map((key) => `${JSON.stringify(key)}: ${jsonText(x[key])}`).join(', ')} }`;
  return typeof x === 'string' || x instanceof JavaText ? JSON.stringify(String(x)) : valueText(x);
}

// same, codeOf and compare are Java's equals, hashCode and compareTo.
function same(a, b) {
  if (a === b) return true;
  if (a === null || b === null || a === undefined || b === undefined) return false;
  [a, b] = [given(a), given(b)];
  if (typeof a !== 'object') return a === (b instanceof JavaNumber ? b.valueOf() : b);
  if (a instanceof JavaNumber) return a.valueOf() === b.valueOf();
  return a instanceof JavaObject || a instanceof JavaList ? Boolean(a.equals(b)) : a === b;
}
function codeOf(x) {
  x = given(x);
  switch (typeof x) {
    case 'string': {
      let h = 0;
      for (let i = 0; i < x.length; i++) h = (Math.imul(31, h) + x.charCodeAt(i)) | 0;
      return h;
    }
    case 'number': {
      const bits = new Uint32Array(new Float64Array([x]).buffer);
      return bits[0] ^ bits[1];
    }
    case 'boolean': return x ? 1231 : 1237;
  }
  if (x === null) return 0;
  return x instanceof JavaObject || x instanceof JavaNumber || x instanceof JavaList ? x.hashCode() : 1;
}
function compare(a, b) {
  [a, b] = [given(a), given(b)];
  if (a instanceof JavaObject && a.compareTo) return a.compareTo(b);
  if (a === null || b === null) throw javaError('java.lang.NullPointerException', null);
  return a < b ? -1 : a > b ? 1 : 0;
}
// working is a function of JavaScript where Java wants an interface with one method. It gets texts
// and numbers as JavaScript has them.
const working = (f) => {
  const call = methodOf(f);
  return (...args) => given(call(...args.map((x) => (x instanceof JavaNumber ? x.valueOf() : given(x)))));
};
const methodOf = (f) => {
  if (typeof f === 'function') return f;
  const name = ['compare', 'apply', 'accept', 'test', 'get', 'run', 'call'].find((one) => f !== null && typeof f === 'object' && typeof f[one] === 'function');
  if (name === undefined) throw illegal('a function is required');
  return f[name].bind(f);
};

const texts = (list) => [...(list || [])].map(String);
const bytesOf = (x) => {
  if (isArray(x)) return [...x].map(Number);
  return ask('bytes', String(x));
};
// textOf makes a text of signs, of bytes and of what is one already.
const textOf = (x) => {
  if (!isArray(x)) return valueText(x);
  if (x instanceof JavaArray && x.kind === 'char') return String(x);
  return typeof x[0] === 'number' ? ask('text', [...x]) : x.join('');
};
const promised = (value) => ({
  get: () => value, getOrThrow: () => value, getOrThrowUninterruptibly: () => value, getOrThrowIfInterrupted: () => value,
  then: (f) => promised(f ? f(value) : value), thenAsync: (f) => f(value), thenCatch: () => promised(value),
});

// Time stands still while a script computes, and moves on with each answer from another
// server: a script that is run again sees the same.
const SystemDate = Date;
let clock = 0;
const now = () => clock;
function FixedDate(...args) {
  if (!new.target) return new SystemDate(clock).toString();
  return Reflect.construct(SystemDate, args.length > 0 ? args : [clock], new.target);
}
FixedDate.prototype = SystemDate.prototype;
Object.defineProperty(SystemDate.prototype, 'constructor', { value: FixedDate });
Object.assign(FixedDate, { now, parse: SystemDate.parse, UTC: SystemDate.UTC });
globalThis.Date = FixedDate;
Math.random = () => ask('chance');
const fetched = (request) => {
  const answer = ask('http', request);
  clock = Math.max(clock, answer.at || 0);
  return answer;
};

// spread makes one list of callbacks of what Java takes as "...": values or a list.
const spread = (args) => (args.length === 1 && isArray(args[0]) ? [...args[0]] : args);

// format fills the places of a log line, as AM's loggers do. An error at the end fills none; two
// backslashes before a place are one, and one takes the place for a text.
const format = (line, args) => {
  const values = args.flatMap((x) => (isArray(x) && !(x instanceof JavaList) ? x : [x]));
  if (values[values.length - 1] instanceof Error) values.pop();
  let at = 0;
  const next = (place) => (at < values.length ? show(values[at++]) : place);
  return valueText(line).replace(/(\\{0,2})\{\}/g, (_, marks) => (marks.length === 1 ? '{}' : marks.slice(1) + next('{}')));
};
const show = (x) => (isPlain(x) ? JSON.stringify(x) : valueText(x));
