// Calls to the Go host, and conversions between JavaScript values and emulated Java values.
const host = globalThis.__host;
delete globalThis.__host;
const callHost = (what, ...args) => {
  const response = JSON.parse(host(what, JSON.stringify(args)));
  if (response.error !== undefined) throw javaError(response.class || 'java.lang.RuntimeException', response.error, response.code);
  return response.value === undefined ? null : response.value;
};

// isLegacy is true for a legacy script (evaluator version 1.0). Legacy scripts get Java strings from the
// bindings, and next-generation scripts get JavaScript strings.
let isLegacy = false;

// currentRun holds the inputs of the running script. Bindings that are created only once read their inputs
// from it.
let currentRun;

// binders are functions that return bindings for a script's inputs. They run before each script.
const binders = [];

// As in Rhino, Array.isArray returns false for Java lists and arrays. The bindings use the original
// function.
const { isArray } = Array;
Array.isArray = (x) => isArray(x) && !(x instanceof JavaList) && !(x instanceof JavaArray);
const isPlain = (x) => x !== null && typeof x === 'object' && !isArray(x) && [Object.prototype, null].includes(Object.getPrototypeOf(x));

// toJava converts a JSON value to Java strings, lists and maps. Integers in maps and lists become Java
// Integers unless rule.fractions is set.
function toJava(x, rule = defaultMapOptions) {
  if (x === undefined || x === null) return null;
  if (typeof x === 'string') return toJavaString(x);
  if (isArray(x)) return x instanceof JavaList || x instanceof JavaArray ? x : listOf(x.map((item) => toJava(item, rule)), { whole: !rule.fractions });
  return isPlain(x) ? mapOf(x, rule) : x;
}
// fromScript converts an argument that a script passes to Java. toScript converts a result that Java
// returns.
const fromScript = (x) => (x instanceof JavaStringValue || x instanceof String ? String(x) : x === undefined ? null : x);
const toScript = (x) => (typeof x === 'string' ? toJavaString(x) : x instanceof JavaNumber ? x.valueOf() : x);

// toPlain converts Java values to plain JSON values. JavaScript objects are returned unchanged.
function toPlain(x) {
  if (x === null || typeof x !== 'object') return x;
  if (x instanceof JavaStringValue || x instanceof JavaNumber || x instanceof String) return x.valueOf();
  if (isArray(x)) return [...x].map(toPlain);
  return x instanceof JavaMap || x instanceof JsonValue ? x.toJSON() : x;
}

// stringValueOf implements Java's String.valueOf. A JavaScript number is a Double, so 1 becomes "1.0".
function stringValueOf(x) {
  if (x === null || x === undefined) return 'null';
  return typeof x === 'number' ? formatDouble(x) : String(x);
}
function formatDouble(n) {
  const size = Math.abs(n);
  if (n === 0) return Object.is(n, -0) ? '-0.0' : '0.0';
  if (!Number.isFinite(n)) return String(n);
  if (size >= 1e-3 && size < 1e7) return Number.isInteger(n) ? `${n}.0` : String(n);
  const [digits, power] = n.toExponential().split('e');
  return `${digits.includes('.') ? digits : `${digits}.0`}E${Number(power)}`;
}
// formatJsonValue formats a value like AM's JsonValue.toString: { "a": 1.0, "b": [ "c" ] }.
function formatJsonValue(x) {
  if (x instanceof JavaMap) return `{ ${entriesOf(x).map(([key, value]) => `${JSON.stringify(String(key))}: ${formatJsonValue(value)}`).join(', ')} }`;
  if (isArray(x)) return `[ ${[...x].map((_, i) => formatJsonValue(javaElementAt(x, i))).join(', ')} ]`;
  if (isPlain(x)) return `{ ${Object.keys(x).map((key) => `${JSON.stringify(key)}: ${formatJsonValue(x[key])}`).join(', ')} }`;
  return typeof x === 'string' || x instanceof JavaStringValue ? JSON.stringify(String(x)) : stringValueOf(x);
}

// javaEquals, javaHashCode and compare implement Java's equals, hashCode and compareTo for any value.
function javaEquals(a, b) {
  if (a === b) return true;
  if (a === null || b === null || a === undefined || b === undefined) return false;
  [a, b] = [fromScript(a), fromScript(b)];
  if (typeof a !== 'object') return a === (b instanceof JavaNumber ? b.valueOf() : b);
  if (a instanceof JavaNumber) return a.valueOf() === b.valueOf();
  return a instanceof JavaObject || a instanceof JavaList ? Boolean(a.equals(b)) : a === b;
}
function javaHashCode(x) {
  x = fromScript(x);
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
  [a, b] = [fromScript(a), fromScript(b)];
  if (a instanceof JavaObject && a.compareTo) return a.compareTo(b);
  if (a === null || b === null) throw javaError('java.lang.NullPointerException', null);
  return a < b ? -1 : a > b ? 1 : 0;
}
// adaptFunction adapts a function or object that a script passes as a Java functional interface. The
// function receives JavaScript strings and numbers.
const adaptFunction = (f) => {
  const call = findFunctionalMethod(f);
  return (...args) => fromScript(call(...args.map((x) => (x instanceof JavaNumber ? x.valueOf() : fromScript(x)))));
};
const findFunctionalMethod = (f) => {
  if (typeof f === 'function') return f;
  const name = ['compare', 'apply', 'accept', 'test', 'get', 'run', 'call'].find((item) => f !== null && typeof f === 'object' && typeof f[item] === 'function');
  if (name === undefined) throw illegalArgument('a function is required');
  return f[name].bind(f);
};

const toStrings = (list) => [...(list || [])].map(String);
const bytesOf = (x) => {
  if (isArray(x)) return [...x].map(Number);
  return callHost('bytes', String(x));
};
// decodeToString converts a char array, a byte array or any other value to a string.
const decodeToString = (x) => {
  if (!isArray(x)) return stringValueOf(x);
  if (x instanceof JavaArray && x.kind === 'char') return String(x);
  return typeof x[0] === 'number' ? callHost('text', [...x]) : x.join('');
};
const resolvedPromise = (value) => ({
  get: () => value, getOrThrow: () => value, getOrThrowUninterruptibly: () => value, getOrThrowIfInterrupted: () => value,
  then: (f) => resolvedPromise(f ? f(value) : value), thenAsync: (f) => f(value), thenCatch: () => resolvedPromise(value),
});

// The clock is frozen while a script computes, and advances only with each HTTP response. A replayed script
// therefore sees the same times.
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
Math.random = () => callHost('chance');
const fetchFromHost = (request) => {
  const response = callHost('http', request);
  clock = Math.max(clock, response.at || 0);
  return response;
};

// flattenVarargs returns the arguments of a Java varargs method, which can be separate values or one array.
const flattenVarargs = (args) => (args.length === 1 && isArray(args[0]) ? [...args[0]] : args);

// formatLogMessage replaces each {} with an argument, as AM's loggers do. A trailing Error argument is
// dropped. One backslash before {} escapes the placeholder, and two backslashes produce a literal backslash.
const formatLogMessage = (line, args) => {
  const values = args.flatMap((x) => (isArray(x) && !(x instanceof JavaList) ? x : [x]));
  if (values[values.length - 1] instanceof Error) values.pop();
  let at = 0;
  const next = (place) => (at < values.length ? formatLogArgument(values[at++]) : place);
  return stringValueOf(line).replace(/(\\{0,2})\{\}/g, (_, marks) => (marks.length === 1 ? '{}' : marks.slice(1) + next('{}')));
};
const formatLogArgument = (x) => (isPlain(x) ? JSON.stringify(x) : stringValueOf(x));
