// Java strings. Legacy scripts get a JavaStringValue from Java methods: it has Java's methods, and falls
// back to JavaScript's. For JavaScript strings, the precedence is reversed.
class JavaStringValue {
  #value;
  constructor(value) { this.#value = value; }
  valueOf() { return this.#value; }
  toJSON() { return this.#value; }
  [Symbol.toPrimitive]() { return this.#value; }
}

// Java strings are interned, so that "==" compares their contents. The empty string stays a JavaScript
// string, because scripts rely on it being falsy.
const internedStrings = new Map();
const toJavaString = (value) => {
  if (!isLegacy || value === '') return value;
  let found = internedStrings.get(value);
  if (found === undefined) internedStrings.set(value, found = new JavaStringValue(value));
  return found;
};

// compileJavaRegex translates a Java regular expression to a RegExp. posixClasses are the classes of
// \p{Name}.
const posixClasses = { Alpha: 'a-zA-Z', Digit: '0-9', Alnum: 'a-zA-Z0-9', Upper: 'A-Z', Lower: 'a-z', Punct: '!-\\/:-@\\[-`{-~', Space: '\\s', XDigit: '0-9a-fA-F', ASCII: '\\x00-\\x7f', Blank: ' \\t', Cntrl: '\\x00-\\x1f\\x7f', Graph: '!-~', Print: ' -~' };
const compileJavaRegex = (pattern, flags = '') => {
  let inClass = false;
  const source = String(pattern).replace(/\\Q([^]*?)(?:\\E|$)|\(\?([imsu]+)\)|\\p\{(\w+)\}|\\([AzZh])|\\([^])|([*+?}])\+|[[\]]/g, (all, quoted, modes, kind, anchor, escaped, quantifier) => {
    if (quoted !== undefined) return quoted.replace(/[\\^$.*+?()[\]{}|/-]/g, '\\$&');
    if (modes !== undefined) { flags += modes.replace('u', ''); return ''; }
    if (kind !== undefined) {
      const chars = posixClasses[kind.replace(/^Is/, '')];
      if (chars !== undefined) return inClass ? chars : `[${chars}]`;
      if (!flags.includes('u')) flags += 'u';
      return `\\p{${kind.replace(/^Is/, '')}}`;
    }
    if (anchor !== undefined) return { A: '^', z: '$', Z: '$', h: inClass ? ' \\t' : '[ \\t]' }[anchor];
    if (escaped !== undefined) return all;
    if (quantifier !== undefined && !inClass) return quantifier;
    if (all === '[') { if (inClass) return '\\['; inClass = true; }
    if (all === ']') inClass = false;
    return all;
  });
  try {
    return new RegExp(source, [...new Set(flags)].join(''));
  } catch (e) {
    throw javaError('java.util.regex.PatternSyntaxException', `${e.message} near index 0\n${pattern}`);
  }
};
// javaReplacer returns a replacer function for Java's replacement syntax: $1, ${name} and \$.
const javaReplacer = (by) => (...match) => {
  const groups = typeof match[match.length - 1] === 'object' ? match.pop() : {};
  return by.replace(/\\([^])|\$\{(\w+)\}|\$(\d)|(\$)/g, (_, sign, name, n, alone) => {
    if (sign !== undefined) return sign;
    if (alone !== undefined) throw illegalArgument('Illegal group reference');
    if (n !== undefined && n > match.length - 3) throw javaError('java.lang.IndexOutOfBoundsException', `No group ${n}`);
    return (name === undefined ? match[n] : groups[name]) ?? '';
  });
};
const splitByRegex = (value, pattern, max, flags = '') => {
  const parts = [];
  let from = 0;
  for (const match of value.matchAll(compileJavaRegex(pattern, `${flags}g`))) {
    if (max > 0 && parts.length === max - 1) break;
    if (match[0] === '' && (match.index === 0 || match.index === value.length)) continue;
    parts.push(value.slice(from, match.index));
    from = match.index + match[0].length;
  }
  if (parts.length === 0) return arrayOf('text', [value]);
  parts.push(value.slice(from));
  while (max === 0 && parts.length > 0 && parts[parts.length - 1] === '') parts.pop();
  return arrayOf('text', parts);
};
const checkStringRange = (value, from, to) => {
  if (!(from >= 0 && from <= to && to <= value.length)) throw javaError('java.lang.StringIndexOutOfBoundsException', `begin ${from}, end ${to}, length ${value.length}`);
};
const charOrString = (x) => (typeof x === 'number' ? String.fromCodePoint(x) : String(x));
const charsets = { 'UTF-16': 'utf16', 'UTF-16BE': 'utf16', 'UTF-8': 'utf8', UTF8: 'utf8', 'US-ASCII': 'ascii', ASCII: 'ascii', 'ISO-8859-1': 'latin1', LATIN1: 'latin1' };
const lookupCharset = (name) => {
  const found = charsets[String(name).toUpperCase()];
  if (found === undefined) throw javaError('java.io.UnsupportedEncodingException', String(name));
  return found;
};

const decodeBytes = (bytes, charset) => {
  const kind = lookupCharset(charset);
  if (kind === 'utf16') throw javaError('java.io.UnsupportedEncodingException', 'decoding UTF-16 is not supported');
  return kind === 'utf8' ? callHost('text', bytesOf(bytes)) : String.fromCharCode(...bytesOf(bytes).map((b) => b & 255));
};

class StringMethods {
  charAt(i) {
    const value = String(this);
    if (!(i >= 0 && i < value.length)) throw javaError('java.lang.StringIndexOutOfBoundsException', `String index out of range: ${i}`);
    return value.charCodeAt(i);
  }
  codePointAt(i) { return String(this).codePointAt(i); }
  isEmpty() { return String(this) === ''; }
  isBlank() { return String(this).trim() === ''; }
  equals(other) { return typeof other === 'string' && String(this) === other; }
  equalsIgnoreCase(other) { return other !== null && String(this).toLowerCase() === String(other).toLowerCase(); }
  contentEquals(other) { return String(this) === String(other); }
  compareTo(other) {
    const [a, b] = [String(this), String(other)];
    for (let i = 0; i < a.length && i < b.length; i++) if (a[i] !== b[i]) return a.charCodeAt(i) - b.charCodeAt(i);
    return a.length - b.length;
  }
  compareToIgnoreCase(other) { return StringMethods.prototype.compareTo.call(String(this).toLowerCase(), String(other).toLowerCase()); }
  contains(part) { return String(this).includes(String(part)); }
  startsWith(part, at = 0) { return String(this).startsWith(String(part), at); }
  endsWith(part) { return String(this).endsWith(String(part)); }
  indexOf(part, from = 0) { return String(this).indexOf(charOrString(part), from); }
  lastIndexOf(part, from = Infinity) { return String(this).lastIndexOf(charOrString(part), from); }
  substring(from, to = undefined) {
    const value = String(this);
    const [begin, end] = [Math.trunc(from), to === undefined ? value.length : Math.trunc(to)];
    checkStringRange(value, begin, end);
    return value.slice(begin, end);
  }
  subSequence(from, to) { return StringMethods.prototype.substring.call(this, from, to); }
  regionMatches(...args) {
    const fold = typeof args[0] === 'boolean' && args.shift() ? (s) => s.toLowerCase() : (s) => s;
    const [at, other, from, length] = args;
    return fold(String(this).substr(at, length)) === fold(String(other).substr(from, length));
  }
  // replace also accepts a JavaScript RegExp, which Java would reject.
  replace(part, by) { return part instanceof RegExp ? String(this).replace(part, by) : String(this).split(charOrString(part)).join(charOrString(by)); }
  replaceAll(pattern, by) { return String(this).replace(compileJavaRegex(pattern, 'g'), javaReplacer(String(by))); }
  replaceFirst(pattern, by) { return String(this).replace(compileJavaRegex(pattern), javaReplacer(String(by))); }
  matches(pattern) { return compileJavaRegex(`^(?:${pattern})$`).test(String(this)); }
  split(pattern, max = 0) { return pattern instanceof RegExp ? String(this).split(pattern) : splitByRegex(String(this), pattern, max); }
  toLowerCase(locale = null) { return String(this).toLowerCase(); }
  toUpperCase(locale = null) { return String(this).toUpperCase(); }
  trim() { return String(this).replace(/^[\0- ]+|[\0- ]+$/g, ''); }
  strip() { return String(this).trim(); }
  stripLeading() { return String(this).trimStart(); }
  stripTrailing() { return String(this).trimEnd(); }
  concat(other) { return String(this) + String(other); }
  repeat(n) { return String(this).repeat(n); }
  lines() { return streamOf(String(this).split(/\r\n|[\r\n]/)); }
  chars() { return streamOf([...String(this)].map((char) => char.charCodeAt(0))); }
  toCharArray() { return arrayOf('char', String(this).split('').map((char) => char.charCodeAt(0))); }
  getBytes(charset = 'UTF-8') {
    const value = String(this);
    const kind = lookupCharset(charset);
    if (kind === 'utf8') return arrayOf('byte', callHost('bytes', value));
    if (kind === 'utf16') return arrayOf('byte', `${String(charset) === 'UTF-16' ? '\ufeff' : ''}${value}`.split('').flatMap((char) => [char.charCodeAt(0) << 16 >> 24, char.charCodeAt(0) << 24 >> 24]));
    const last = kind === 'ascii' ? 127 : 255;
    return arrayOf('byte', [...value].map((char) => (char.charCodeAt(0) > last ? 63 : (char.charCodeAt(0) << 24) >> 24)));
  }
  hashCode() { return javaHashCode(String(this)); }
  intern() { return String(this); }
  formatted(...args) { return formatString(String(this), args); }
  toString() { return String(this); }
  getClass() { return getJavaClass(this); }
  asString() { return String(this); }
  isNull() { return false; }
}
const compareIgnoringCase = (a, b) => StringMethods.prototype.compareToIgnoreCase.call(a, b);
addFallbackMethods(String, javaClass('java.lang.String', StringMethods));
{
  // A Java string falls back to JavaScript's string methods, and supports indexing such as s[0].
  const chars = new Proxy(Object.create(String.prototype), {
    get: (fallback, name, value) => (typeof name === 'string' && /^\d+$/.test(name) ? String(value)[name] : Reflect.get(fallback, name, value)),
  });
  Object.setPrototypeOf(JavaStringValue.prototype, chars);
  const own = Object.getOwnPropertyDescriptors(StringMethods.prototype);
  delete own.constructor;
  delete own[Symbol.toPrimitive];
  Object.defineProperties(JavaStringValue.prototype, own);
  // length is a method in Java and a property in JavaScript, so return a function that also converts to a
  // number.
  Object.defineProperty(JavaStringValue.prototype, 'length', { get() {
    const { length } = String(this);
    return Object.assign(() => length, { valueOf: () => length, toString: () => String(length) });
  } });
  classNames.set(JavaStringValue, 'java.lang.String');
}
// Rewritten scripts call length() through inJava, which substitutes a Java string for the empty JavaScript
// string.
const emptyJavaString = new JavaStringValue('');
Object.defineProperty(globalThis, 'inJava', { value: (x) => (x === '' || x instanceof String && x.length === 0 ? emptyJavaString : x) });
// Array searches treat a Java string and a JavaScript string with the same contents as equal.
for (const name of ['indexOf', 'lastIndexOf', 'includes']) {
  const search = Array.prototype[name];
  const searches = { [name](x, ...from) {
    const found = search.call(this, x, ...from);
    if (!isLegacy || (found !== -1 && found !== false)) return found;
    const same = x instanceof JavaStringValue ? String(x) : internedStrings.get(x);
    return same === undefined ? found : search.call(this, same, ...from);
  } };
  Object.defineProperty(Array.prototype, name, { value: searches[name], writable: true, configurable: true });
}
