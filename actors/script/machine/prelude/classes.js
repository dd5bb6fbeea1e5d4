// The base class of emulated Java objects, class registration, and Java exceptions.
class JavaObject {
  equals(other) { return this === other; }
  hashCode() { return 1; }
  toString() { return `${javaClassName(this)}@1`; }
  toJSON() { return String(this); }
  getClass() { return getJavaClass(this); }
}

// classNames maps a class to its qualified Java name, and classes is the reverse. proxyTargets maps a proxy
// to the object that it wraps.
const classNames = new Map();
const classes = {};
const proxyTargets = new WeakMap();
const defaultImplementations = { 'java.util.Map': 'java.util.LinkedHashMap', 'java.util.List': 'java.util.ArrayList' };
const javaClassName = (x, other = 'java.lang.Object') => {
  for (let at = Object.getPrototypeOf(Object(x)); at !== null; at = Object.getPrototypeOf(at)) {
    const name = classNames.get(at.constructor);
    if (name !== undefined) return defaultImplementations[name] || name;
  }
  return other;
};
const getJavaClass = (x) => {
  if (!isLegacy) throw new InternalError('Access to Java class "java.lang.Class" is prohibited.');
  const name = javaClassName(x);
  return { getName: () => toJavaString(name), getSimpleName: () => toJavaString(name.replace(/.*\./, '')), toString: () => `class ${name}`, toJSON: () => `class ${name}` };
};

// javaClass registers a JavaScript class under a Java class name and wraps its methods with wrapMethod. Each
// getter and setter, such as getName and setName, also becomes available as a bean property ("name").
const javaClass = (name, C) => {
  classes[name] = C;
  if (classNames.has(C)) return C;
  classNames.set(C, name);
  const getters = Object.getOwnPropertyNames(C.prototype).filter((key) => /^(get|is)[A-Z]/.test(key) && C.prototype[key].length === 0);
  for (const owner of [C, C.prototype]) {
    for (const key of Object.getOwnPropertyNames(owner)) {
      const { value } = Object.getOwnPropertyDescriptor(owner, key);
      if (key === 'constructor' || key === 'prototype' || key === 'valueOf' || key === 'toJSON' || typeof value !== 'function' || classNames.has(value)) continue;
      Object.defineProperty(owner, key, { value: wrapMethod(name, key, value), writable: true, configurable: true });
    }
  }
  if (Object.hasOwn(C.prototype, 'toString') && !Object.hasOwn(C.prototype, Symbol.toPrimitive) && !(C.prototype instanceof Number)) {
    Object.defineProperty(C.prototype, Symbol.toPrimitive, { value() { return fromScript(this.toString()); }, configurable: true });
  }
  for (const key of getters) {
    const property = key.replace(/^(get|is)/, '');
    const bean = property[0].toLowerCase() + property.slice(1);
    if (!(bean in C.prototype)) Object.defineProperty(C.prototype, bean, { get: C.prototype[key], set: C.prototype[`set${property}`], configurable: true });
  }
  return C;
};
// addFallbackMethods adds methods to a built-in JavaScript type. The type's own methods take precedence, and
// the added methods are invisible to "for...in" and JSON.
const addFallbackMethods = (type, methods) => Object.setPrototypeOf(type.prototype, methods.prototype);
// A method throws argumentTypeMismatch for an argument that Rhino would not convert to the parameter's type,
// and wrapMethod turns it into Rhino's error. Rhino converts nothing to a boolean or a list, and only
// strings to numbers.
const argumentTypeMismatch = {};
const wrapMethod = (owner, name, f) => {
  const source = Function.prototype.toString.call(f);
  const [, list] = /\(([^)]*)\)/.exec(source);
  const max = source.includes('[native code]') ? f.length : list.includes('...') ? Infinity : list.trim() === '' ? 0 : list.split(',').length;
  const signature = { f, most: max, owner, name };
  return function called(...args) {
    if (args.length < signature.f.length || args.length > signature.most) throw noSuchMethodError(javaClassName(this, signature.owner), signature.name, args);
    const self = proxyTargets.get(this) || this;
    try {
      const result = signature.f.apply(self, args.map(fromScript));
      return result === self ? this : toScript(result);
    } catch (e) {
      throw e === argumentTypeMismatch ? noSuchMethodError(javaClassName(this, signature.owner), signature.name, args) : e;
    }
  };
};
// noSuchMethodError returns Rhino's error for arguments that match no overload. For a constructor, name is
// null.
const noSuchMethodError = (owner, name, args) => {
  const kinds = args.map((x) => (x === null ? 'null' : x instanceof JavaStringValue ? 'java.lang.String' : typeof x)).join();
  return new InternalError(name === null ? `Java constructor for "${owner}" with arguments "${kinds}" not found.` : `Can't find method ${owner}.${name}(${kinds}).`);
};

// Throwable is the base of Java exceptions. As in Rhino, a script catches an exception from Java wrapped in
// a JavaScript error, and an exception that the script threw itself unwrapped.
class Throwable extends Error {
  constructor(message = null, cause = null) {
    super(message === null ? '' : String(message));
    Object.defineProperty(this, 'javaMessage', { value: message === null ? null : String(message) });
    Object.defineProperty(this, 'by', { value: cause });
  }
  getMessage() { return this.javaMessage; }
  getLocalizedMessage() { return this.javaMessage; }
  getCause() { return this.by; }
  getStackTrace() { return []; }
  printStackTrace() {}
  getClass() { return getJavaClass(this); }
  toString() { return this.javaMessage === null ? javaClassName(this) : `${javaClassName(this)}: ${this.javaMessage}`; }
}
Object.defineProperty(Throwable.prototype, 'name', { value: undefined });
javaClass('java.lang.Object', JavaObject);
const exceptions = { 'java.lang.Throwable': javaClass('java.lang.Throwable', Throwable) };
const exceptionClass = (name, parent) => {
  exceptions[name] ||= javaClass(name, class extends exceptionClass(parent || 'java.lang.RuntimeException') {});
  return exceptions[name];
};
for (const [parent, names] of Object.entries({
  'java.lang.Throwable': 'java.lang.Exception java.lang.Error',
  'java.lang.Exception': 'java.lang.RuntimeException java.io.IOException java.net.MalformedURLException java.net.URISyntaxException java.security.GeneralSecurityException java.text.ParseException java.lang.InterruptedException',
  'java.lang.RuntimeException': 'java.lang.IllegalArgumentException java.lang.IllegalStateException java.lang.NullPointerException java.lang.UnsupportedOperationException java.lang.IndexOutOfBoundsException java.lang.ArithmeticException java.lang.ClassCastException java.lang.SecurityException java.util.NoSuchElementException java.time.DateTimeException',
  'java.lang.IllegalArgumentException': 'java.lang.NumberFormatException java.util.IllegalFormatException java.util.regex.PatternSyntaxException',
  'java.util.IllegalFormatException': 'java.util.IllegalFormatConversionException java.util.MissingFormatArgumentException java.util.UnknownFormatConversionException',
  'java.lang.IndexOutOfBoundsException': 'java.lang.StringIndexOutOfBoundsException java.lang.ArrayIndexOutOfBoundsException',
  'java.security.GeneralSecurityException': 'java.security.NoSuchAlgorithmException java.security.InvalidKeyException java.security.SignatureException',
  'java.time.DateTimeException': 'java.time.format.DateTimeParseException java.time.temporal.UnsupportedTemporalTypeException java.time.zone.ZoneRulesException',
})) names.split(' ').forEach((name) => exceptionClass(name, parent));

// javaError returns a Java exception in the form that scripts catch. For an unchecked exception of the JDK,
// next-generation scripts get only the message.
function javaError(name, message, code) {
  const cause = new (exceptionClass(name))(message);
  const hidden = !isLegacy && name.startsWith('java.') && cause instanceof exceptions['java.lang.RuntimeException'];
  if (hidden) return Object.defineProperty(new InternalError(String(message)), 'rhinoException', { value: cause });
  if (code !== undefined) Object.assign(cause, { getCode: () => code, getReason: () => message, getDetail: () => null });
  const e = new Error(`${name}: ${message}`);
  Object.defineProperties(e, { name: { value: 'JavaException' }, javaException: { value: cause }, rhinoException: { value: cause }, getMessage: { value: () => message } });
  return e;
}
const illegalArgument = (message) => javaError('java.lang.IllegalArgumentException', message);
