// Java's boxed numbers. Scripts get them only from "new", because methods return JavaScript numbers.
class JavaNumber extends Number {
  byteValue() { return (this << 24) >> 24; }
  shortValue() { return (this << 16) >> 16; }
  intValue() { return Math.trunc(this); }
  longValue() { return Math.trunc(this); }
  floatValue() { return Math.fround(this); }
  doubleValue() { return Number(this); }
  // For equals, a JavaScript number counts as a java.lang.Double.
  equals(other) { return typeof toPlain(other) === 'number' && javaClassName(this) === (other instanceof JavaNumber ? javaClassName(other) : 'java.lang.Double') && Number(other) === Number(this); }
  compareTo(other) { return compare(Number(this), Number(other)); }
  hashCode() { return javaHashCode(Number(this)); }
  getClass() { return getJavaClass(this); }
  toString() { return formatDouble(this.valueOf()); }
  [Symbol.toPrimitive](hint) { return hint === 'string' ? fromScript(this.toString()) : this.valueOf(); }
}
class JavaInteger extends JavaNumber {
  hashCode() { return Number(this) | 0; }
  toString() { return String(this.valueOf()); }
}

const defineConstants = (C, all) => {
  for (const name of Object.keys(all)) Object.defineProperty(C, name, { value: all[name] });
  return C;
};

// parseJavaInteger parses an integer between min and max. Like Java, it rejects surrounding whitespace.
const parseJavaInteger = (value, radix, min, max) => {
  const bad = (why = '') => javaError('java.lang.NumberFormatException', value === null ? 'Cannot parse null string' : `For input string: "${value}"${why}`);
  const digits = '0123456789abcdefghijklmnopqrstuvwxyz'.slice(0, radix);
  const plain = value === null ? '' : String(value).replace(/^[-+]/, '').toLowerCase();
  if (plain === '' || [...plain].some((sign) => !digits.includes(sign))) throw bad();
  const n = parseInt(value, radix);
  if (n < min || n > max) throw bad(radix === 10 ? '' : ` under radix ${radix}`);
  return n;
};
const parseJavaDouble = (value) => {
  const plain = String(value).trim();
  if (!/^[-+]?(\d+\.?\d*(e[-+]?\d+)?|\.\d+(e[-+]?\d+)?|NaN|Infinity)[fd]?$/i.test(plain)) throw javaError('java.lang.NumberFormatException', plain === '' ? 'empty String' : `For input string: "${value}"`);
  return Number(plain.replace(/[fd]$/i, ''));
};
const toUnsignedString = (n, radix, size) => (n < 0 ? BigInt(n) + (1n << BigInt(size)) : BigInt(Math.trunc(n))).toString(radix);
const newIntegerClass = (size, parser, min, max) => {
  const C = class extends JavaInteger {
    constructor(value) { super(typeof value === 'number' || value instanceof JavaNumber ? Math.trunc(value) : parseJavaInteger(value, 10, min, max)); }
    static valueOf(value, radix = 10) { return typeof value === 'number' ? Math.trunc(value) : parseJavaInteger(value, radix, min, max); }
    static decode(value) { return parseJavaInteger(String(value).replace(/^([-+]?)(?:0x|#)/i, '$1'), /^[-+]?(0x|#)/i.test(value) ? 16 : 10, min, max); }
    static toString(value = undefined, radix = 10) { return value === undefined ? `[JavaClass ${classNames.get(C)}]` : Math.trunc(value).toString(radix); }
    static toHexString(value) { return toUnsignedString(value, 16, size); }
    static toBinaryString(value) { return toUnsignedString(value, 2, size); }
    static toOctalString(value) { return toUnsignedString(value, 8, size); }
    static compare(a, b) { return compare(a, b); }
    static max(a, b) { return Math.max(a, b); }
    static min(a, b) { return Math.min(a, b); }
    static sum(a, b) { return a + b; }
    static signum(a) { return Math.sign(a); }
    static hashCode(a) { return a | 0; }
  };
  Object.defineProperty(C, parser, { value: function parse(value, radix = 10) { return parseJavaInteger(value, radix, min, max); }, configurable: true });
  return defineConstants(C, { MIN_VALUE: min, MAX_VALUE: max });
};
const Integer = newIntegerClass(32, 'parseInt', -(2 ** 31), 2 ** 31 - 1);
const Long = newIntegerClass(64, 'parseLong', -(2 ** 63), 2 ** 63 - 1);
const newFloatClass = (parser) => {
  const C = class extends JavaNumber {
    constructor(value) { super(typeof value === 'number' || value instanceof JavaNumber ? Number(value) : parseJavaDouble(value)); }
    isNaN() { return Number.isNaN(Number(this)); }
    isInfinite() { return Math.abs(this) === Infinity; }
    static valueOf(value) { return typeof value === 'number' ? value : parseJavaDouble(value); }
    static toString(value = undefined) { return value === undefined ? `[JavaClass ${classNames.get(C)}]` : formatDouble(value); }
    static isNaN(value) { return Number.isNaN(value); }
    static isInfinite(value) { return Math.abs(value) === Infinity; }
    static isFinite(value) { return Number.isFinite(value); }
    static compare(a, b) { return compare(a, b); }
    static max(a, b) { return Math.max(a, b); }
    static min(a, b) { return Math.min(a, b); }
    static sum(a, b) { return a + b; }
  };
  Object.defineProperty(C, parser, { value: function parse(value) { return parseJavaDouble(value); }, configurable: true });
  return defineConstants(C, { MAX_VALUE: Number.MAX_VALUE, MIN_VALUE: Number.MIN_VALUE, NaN, POSITIVE_INFINITY: Infinity, NEGATIVE_INFINITY: -Infinity });
};
javaClass('java.lang.Number', JavaInteger);
javaClass('java.lang.Number', JavaNumber);
const numberClasses = {
  'java.lang.Integer': Integer,
  'java.lang.Long': Long,
  'java.lang.Short': newIntegerClass(16, 'parseShort', -(2 ** 15), 2 ** 15 - 1),
  'java.lang.Byte': newIntegerClass(8, 'parseByte', -128, 127),
  'java.lang.Double': newFloatClass('parseDouble'),
  'java.lang.Float': newFloatClass('parseFloat'),
};
for (const name of Object.keys(numberClasses)) javaClass(name, numberClasses[name]);

// Add common methods of Java's Number and Boolean to JavaScript's primitive values.
addFallbackMethods(Number, class {
  intValue() { return Math.trunc(this); } longValue() { return Math.trunc(this); } doubleValue() { return Number(this); }
  equals(other) { return Number(this) === Number(other); } asInteger() { return Math.trunc(this); } asString() { return String(this); }
});
addFallbackMethods(Boolean, class { booleanValue() { return this.valueOf(); } equals(other) { return this.valueOf() === other; } asBoolean() { return this.valueOf(); } });
