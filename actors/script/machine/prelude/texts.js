// Java's texts. Scripts of the first generation get them from Java: a text has Java's methods, and
// JavaScript's where Java has none of that name. Those of JavaScript have them the other way round.
class JavaText {
  #value;
  constructor(value) { this.#value = value; }
  valueOf() { return this.#value; }
  toJSON() { return this.#value; }
  [Symbol.toPrimitive]() { return this.#value; }
}

// The same text is the same object, so that "==" compares two of them. An empty one stays
// JavaScript's, as scripts ask "if (text)".
const known = new Map();
const text = (value) => {
  if (!older || value === '') return value;
  let found = known.get(value);
  if (found === undefined) known.set(value, found = new JavaText(value));
  return found;
};

// expression is a regular expression of Java, which differs in few places.
const classesOfSigns = { Alpha: 'a-zA-Z', Digit: '0-9', Alnum: 'a-zA-Z0-9', Upper: 'A-Z', Lower: 'a-z', Punct: '!-\\/:-@\\[-`{-~', Space: '\\s', XDigit: '0-9a-fA-F', ASCII: '\\x00-\\x7f', Blank: ' \\t', Cntrl: '\\x00-\\x1f\\x7f', Graph: '!-~', Print: ' -~' };
const expression = (pattern, flags = '') => {
  let inside = false;
  const source = String(pattern).replace(/\\Q([^]*?)(?:\\E|$)|\(\?([imsu]+)\)|\\p\{(\w+)\}|\\([AzZh])|\\([^])|([*+?}])\+|[[\]]/g, (all, quoted, modes, kind, edge, escaped, often) => {
    if (quoted !== undefined) return quoted.replace(/[\\^$.*+?()[\]{}|/-]/g, '\\$&');
    if (modes !== undefined) { flags += modes.replace('u', ''); return ''; }
    if (kind !== undefined) {
      const signs = classesOfSigns[kind.replace(/^Is/, '')];
      if (signs !== undefined) return inside ? signs : `[${signs}]`;
      if (!flags.includes('u')) flags += 'u';
      return `\\p{${kind.replace(/^Is/, '')}}`;
    }
    if (edge !== undefined) return { A: '^', z: '$', Z: '$', h: inside ? ' \\t' : '[ \\t]' }[edge];
    if (escaped !== undefined) return all;
    if (often !== undefined && !inside) return often;
    if (all === '[') { if (inside) return '\\['; inside = true; }
    if (all === ']') inside = false;
    return all;
  });
  try {
    return new RegExp(source, [...new Set(flags)].join(''));
  } catch (e) {
    throw javaError('java.util.regex.PatternSyntaxException', `${e.message} near index 0\n${pattern}`);
  }
};
// filled is Java's replacement with what a match has found: $1, ${name}, \$.
const filled = (by) => (...match) => {
  const groups = typeof match[match.length - 1] === 'object' ? match.pop() : {};
  return by.replace(/\\([^])|\$\{(\w+)\}|\$(\d)|(\$)/g, (_, sign, name, n, alone) => {
    if (sign !== undefined) return sign;
    if (alone !== undefined) throw illegal('Illegal group reference');
    if (n !== undefined && n > match.length - 3) throw javaError('java.lang.IndexOutOfBoundsException', `No group ${n}`);
    return (name === undefined ? match[n] : groups[name]) ?? '';
  });
};
const splitBy = (value, pattern, most, flags = '') => {
  const parts = [];
  let from = 0;
  for (const match of value.matchAll(expression(pattern, `${flags}g`))) {
    if (most > 0 && parts.length === most - 1) break;
    if (match[0] === '' && (match.index === 0 || match.index === value.length)) continue;
    parts.push(value.slice(from, match.index));
    from = match.index + match[0].length;
  }
  if (parts.length === 0) return arrayOf('text', [value]);
  parts.push(value.slice(from));
  while (most === 0 && parts.length > 0 && parts[parts.length - 1] === '') parts.pop();
  return arrayOf('text', parts);
};
const outside = (value, from, to) => {
  if (!(from >= 0 && from <= to && to <= value.length)) throw javaError('java.lang.StringIndexOutOfBoundsException', `begin ${from}, end ${to}, length ${value.length}`);
};
const sought = (x) => (typeof x === 'number' ? String.fromCodePoint(x) : String(x));
const charsets = { 'UTF-16': 'utf16', 'UTF-16BE': 'utf16', 'UTF-8': 'utf8', UTF8: 'utf8', 'US-ASCII': 'ascii', ASCII: 'ascii', 'ISO-8859-1': 'latin1', LATIN1: 'latin1' };
const charsetOf = (name) => {
  const found = charsets[String(name).toUpperCase()];
  if (found === undefined) throw javaError('java.io.UnsupportedEncodingException', String(name));
  return found;
};

const textFrom = (bytes, charset) => {
  const kind = charsetOf(charset);
  if (kind === 'utf16') throw javaError('java.io.UnsupportedEncodingException', 'decoding UTF-16 is not supported');
  return kind === 'utf8' ? ask('text', bytesOf(bytes)) : String.fromCharCode(...bytesOf(bytes).map((b) => b & 255));
};

class TextMethods {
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
  compareToIgnoreCase(other) { return TextMethods.prototype.compareTo.call(String(this).toLowerCase(), String(other).toLowerCase()); }
  contains(part) { return String(this).includes(String(part)); }
  startsWith(part, at = 0) { return String(this).startsWith(String(part), at); }
  endsWith(part) { return String(this).endsWith(String(part)); }
  indexOf(part, from = 0) { return String(this).indexOf(sought(part), from); }
  lastIndexOf(part, from = Infinity) { return String(this).lastIndexOf(sought(part), from); }
  substring(from, to = undefined) {
    const value = String(this);
    const [begin, end] = [Math.trunc(from), to === undefined ? value.length : Math.trunc(to)];
    outside(value, begin, end);
    return value.slice(begin, end);
  }
  subSequence(from, to) { return TextMethods.prototype.substring.call(this, from, to); }
  regionMatches(...args) {
    const fold = typeof args[0] === 'boolean' && args.shift() ? (s) => s.toLowerCase() : (s) => s;
    const [at, other, from, length] = args;
    return fold(String(this).substr(at, length)) === fold(String(other).substr(from, length));
  }
  // A regular expression of JavaScript is one here too. Java would take neither.
  replace(part, by) { return part instanceof RegExp ? String(this).replace(part, by) : String(this).split(sought(part)).join(sought(by)); }
  replaceAll(pattern, by) { return String(this).replace(expression(pattern, 'g'), filled(String(by))); }
  replaceFirst(pattern, by) { return String(this).replace(expression(pattern), filled(String(by))); }
  matches(pattern) { return expression(`^(?:${pattern})$`).test(String(this)); }
  split(pattern, most = 0) { return pattern instanceof RegExp ? String(this).split(pattern) : splitBy(String(this), pattern, most); }
  toLowerCase(locale = null) { return String(this).toLowerCase(); }
  toUpperCase(locale = null) { return String(this).toUpperCase(); }
  trim() { return String(this).replace(/^[\0- ]+|[\0- ]+$/g, ''); }
  strip() { return String(this).trim(); }
  stripLeading() { return String(this).trimStart(); }
  stripTrailing() { return String(this).trimEnd(); }
  concat(other) { return String(this) + String(other); }
  repeat(n) { return String(this).repeat(n); }
  lines() { return streamOf(String(this).split(/\r\n|[\r\n]/)); }
  chars() { return streamOf([...String(this)].map((sign) => sign.charCodeAt(0))); }
  toCharArray() { return arrayOf('char', String(this).split('').map((sign) => sign.charCodeAt(0))); }
  getBytes(charset = 'UTF-8') {
    const value = String(this);
    const kind = charsetOf(charset);
    if (kind === 'utf8') return arrayOf('byte', ask('bytes', value));
    if (kind === 'utf16') return arrayOf('byte', `${String(charset) === 'UTF-16' ? '\ufeff' : ''}${value}`.split('').flatMap((sign) => [sign.charCodeAt(0) << 16 >> 24, sign.charCodeAt(0) << 24 >> 24]));
    const last = kind === 'ascii' ? 127 : 255;
    return arrayOf('byte', [...value].map((sign) => (sign.charCodeAt(0) > last ? 63 : (sign.charCodeAt(0) << 24) >> 24)));
  }
  hashCode() { return codeOf(String(this)); }
  intern() { return String(this); }
  formatted(...args) { return formatted(String(this), args); }
  toString() { return String(this); }
  getClass() { return classOf(this); }
  asString() { return String(this); }
  isNull() { return false; }
}
const ignoringCase = (a, b) => TextMethods.prototype.compareToIgnoreCase.call(a, b);
beside(String, javaClass('java.lang.String', TextMethods));
{
  // A text of Java has JavaScript's methods behind its own, and its signs by their places.
  const signs = new Proxy(Object.create(String.prototype), {
    get: (behind, name, value) => (typeof name === 'string' && /^\d+$/.test(name) ? String(value)[name] : Reflect.get(behind, name, value)),
  });
  Object.setPrototypeOf(JavaText.prototype, signs);
  const own = Object.getOwnPropertyDescriptors(TextMethods.prototype);
  delete own.constructor;
  delete own[Symbol.toPrimitive];
  Object.defineProperties(JavaText.prototype, own);
  // length is a method in Java. Compared with a number it is one.
  Object.defineProperty(JavaText.prototype, 'length', { get() {
    const { length } = String(this);
    return Object.assign(() => length, { valueOf: () => length, toString: () => String(length) });
  } });
  classNames.set(JavaText, 'java.lang.String');
}
// A script asks an empty text for its length through this.
const emptyText = new JavaText('');
Object.defineProperty(globalThis, 'inJava', { value: (x) => (x === '' || x instanceof String && x.length === 0 ? emptyText : x) });
// An array finds a text whether Java's or JavaScript's is in it.
for (const name of ['indexOf', 'lastIndexOf', 'includes']) {
  const search = Array.prototype[name];
  const searches = { [name](x, ...from) {
    const found = search.call(this, x, ...from);
    if (!older || (found !== -1 && found !== false)) return found;
    const same = x instanceof JavaText ? String(x) : known.get(x);
    return same === undefined ? found : search.call(this, same, ...from);
  } };
  Object.defineProperty(Array.prototype, name, { value: searches[name], writable: true, configurable: true });
}
