// Java's formatting: String.format, DecimalFormat and MessageFormat.
const formatError = (name, message) => javaError(`java.util.${name}`, message);
const groupThousands = (digits) => digits.replace(/\B(?=(\d{3})+$)/g, ',');

// formatString implements Java's String.format. A JavaScript number is a Double, so %d rejects it.
const formatString = (pattern, args) => {
  let next = 0;
  return pattern.replace(/%(?:(\d+)\$|(<))?([-#+ 0,(]*)(\d+)?(?:\.(\d+))?([a-zA-Z%])([a-zA-Z])?/g, (all, position, reusePrevious, flags, width, precision, kind, part) => {
    const rest = kind.toLowerCase() === 't' ? '' : part || '';
    const pad = (out) => (flags.includes('-') ? out.padEnd(width || 0) : out.padStart(width || 0)) + rest;
    if (kind === '%') return pad('%');
    if (kind === 'n') return `\n${rest}`;
    const at = position ? position - 1 : reusePrevious ? next - 1 : next++;
    if (at >= args.length) throw formatError('MissingFormatArgumentException', `Format specifier '${all.slice(0, all.length - rest.length)}'`);
    const out = formatArgument(args[at], kind, flags, width, precision, part);
    return pad(/[A-Z]/.test(kind) && kind !== 'T' ? out.toUpperCase() : out);
  });
};
const formatArgument = (value, kind, flags, width, precision, part) => {
  const conversionError = () => formatError('IllegalFormatConversionException', `${kind} != ${typeof value === 'number' ? 'java.lang.Double' : typeof value === 'string' ? 'java.lang.String' : typeof value === 'boolean' ? 'java.lang.Boolean' : javaClassName(value)}`);
  const signed = (negative, digits) => {
    const sign = negative ? (flags.includes('(') ? '(' : '-') : flags.includes('+') ? '+' : flags.includes(' ') ? ' ' : '';
    const end = sign === '(' ? ')' : '';
    return sign + (flags.includes('0') ? digits.padStart((width || 0) - sign.length - end.length, '0') : digits) + end;
  };
  switch (kind.toLowerCase()) {
    case 's': return precision === undefined ? stringValueOf(value) : stringValueOf(value).slice(0, precision);
    case 'b': return String(typeof value === 'boolean' ? value : value !== null);
    case 'h': return value === null ? 'null' : (javaHashCode(value) >>> 0).toString(16);
    case 't': return formatDateTime(parseDatePattern({ Y: 'yyyy', m: 'MM', d: 'dd', H: 'HH', M: 'mm', S: 'ss', B: 'MMMM', A: 'EEEE', F: 'yyyy-MM-dd', T: 'HH:mm:ss', R: 'HH:mm', y: 'yy', e: 'd', L: 'SSS' }[part] || part, simpleDateFormatLetters), toWallTime(localZone(), Number(value)), localZone(), Number(value), true);
  }
  if (value === null) return 'null';
  const isWhole = value instanceof JavaInteger || value instanceof BigInteger;
  switch (kind.toLowerCase()) {
    case 'c': if (!(value instanceof JavaInteger)) throw conversionError(); return String.fromCodePoint(value);
    case 'd': {
      if (!isWhole) throw conversionError();
      const digits = String(value).replace('-', '');
      return signed(value < 0, flags.includes(',') ? groupThousands(digits) : digits);
    }
    case 'x': case 'o': {
      if (!isWhole) throw conversionError();
      const radix = kind === 'o' ? 8 : 16;
      return signed(false, (flags.includes('#') ? (radix === 8 ? '0' : '0x') : '') + (value instanceof BigInteger ? value.n.toString(radix) : toUnsignedString(value.valueOf(), radix, value instanceof Long ? 64 : 32)));
    }
    case 'f': case 'e': case 'g': {
      if (isWhole || typeof value !== 'number' && !(value instanceof JavaNumber) && !(value instanceof BigDecimal)) throw conversionError();
      const n = value.valueOf();
      if (!Number.isFinite(n)) return String(n);
      const places = precision === undefined ? 6 : Number(precision);
      const power = n === 0 ? 0 : Math.floor(Math.log10(Math.abs(n)));
      if (kind.toLowerCase() === 'e' || kind.toLowerCase() === 'g' && (power < -4 || power >= places)) {
        return signed(n < 0, Math.abs(n).toExponential(kind.toLowerCase() === 'e' ? places : places - 1).replace(/e([-+])(\d)$/, 'e$10$2'));
      }
      const all = new BigDecimal(value instanceof BigDecimal ? String(value) : stringValueOf(n)).abs().setScale(kind.toLowerCase() === 'f' ? places : Math.max(places - 1 - power, 0), 'HALF_UP').toPlainString();
      const [whole, decimals] = String(all).split('.');
      return signed(n < 0, (flags.includes(',') ? groupThousands(whole) : whole) + (decimals === undefined ? '' : `.${decimals}`));
    }
  }
  throw formatError('UnknownFormatConversionException', `Conversion = '${kind}'`);
};

// newEnglishDecimalFormat throws for other locales, because only English separators are implemented.
const newEnglishDecimalFormat = (pattern, locale) => {
  if (!isEnglish(locale)) throw javaError('java.lang.UnsupportedOperationException', `numbers can be formatted only for English locales, not for ${locale}`);
  return new DecimalFormat(pattern);
};
class DecimalFormat extends JavaObject {
  constructor(pattern = '#,##0.###', symbols = null) {
    super();
    const [, before, numeric, after] = /^((?:'[^']*'|[^#0,.'])*)([#0,.]+)(.*)$/.exec(pattern.split(';')[0]) || [];
    if (numeric === undefined) throw illegalArgument(`Malformed pattern "${pattern}"`);
    const [whole, part = ''] = numeric.split('.');
    Object.defineProperty(this, 'state', { value: {
      pattern, before: before.replace(/'/g, ''), after: after.replace(/'/g, ''), group: whole.includes(','),
      whole: whole.replace(/[#,]/g, '').length, least: part.replace(/#/g, '').length, most: part.length, mode: 'HALF_EVEN',
    } });
  }
  static getInstance(locale = null) { return newEnglishDecimalFormat('#,##0.###', locale); }
  static getNumberInstance(locale = null) { return newEnglishDecimalFormat('#,##0.###', locale); }
  static getIntegerInstance(locale = null) { return newEnglishDecimalFormat('#,##0', locale); }
  static getPercentInstance(locale = null) { return newEnglishDecimalFormat('#,##0%', locale); }
  static getCurrencyInstance(locale = null) { return newEnglishDecimalFormat('$#,##0.00', locale); }
  setMaximumFractionDigits(n) { this.state.most = n; this.state.least = Math.min(this.state.least, n); }
  setMinimumFractionDigits(n) { this.state.least = n; this.state.most = Math.max(this.state.most, n); }
  setMinimumIntegerDigits(n) { this.state.whole = n; }
  setGroupingUsed(on) { this.state.group = on; }
  setRoundingMode(mode) { this.state.mode = roundingModeName(mode); }
  toPattern() { return this.state.pattern; }
  format(value) {
    const { before, after, group, whole, least: min, most: max, mode } = this.state;
    if (typeof value !== 'number' && !(value instanceof JavaNumber) && !(value instanceof BigNumber)) throw illegalArgument('Cannot format given Object as a Number');
    let n = value instanceof BigNumber ? new BigDecimal(String(value)) : new BigDecimal(value);
    if (after.includes('%')) n = n.multiply(new BigDecimal(100n));
    const [digits, part = ''] = String(n.abs().setScale(max, mode).toPlainString()).split('.');
    const kept = part.replace(/0+$/, '').padEnd(min, '0');
    const padded = digits.replace(/^0+/, '').padStart(whole, '0') || (kept === '' ? '0' : '');
    return `${n.signum() < 0 && /[1-9]/.test(digits + part) ? '-' : ''}${before}${group ? groupThousands(padded) : padded}${kept === '' ? '' : `.${kept}`}${after}`;
  }
  parse(value) {
    const found = /^-?[\d,]*\.?\d*/.exec(value)[0];
    if (!/\d/.test(found)) throw javaError('java.text.ParseException', `Unparseable number: "${value}"`);
    return Number(found.replace(/,/g, ''));
  }
}
javaClass('java.text.DecimalFormat', DecimalFormat);
javaClass('java.text.NumberFormat', DecimalFormat);

class MessageFormat extends JavaObject {
  constructor(pattern) { super(); Object.defineProperty(this, 'pattern', { value: pattern }); }
  static format(pattern, ...args) { return formatMessage(pattern, flattenVarargs(args)); }
  format(args) { return formatMessage(this.pattern, iterableToArray(args)); }
  toPattern() { return this.pattern; }
}
const formatMessage = (pattern, args) => pattern.replace(/''|'([^']*)'|\{(\d+)(?:,(\w+)(?:,([^}]*))?)?\}/g, (all, plain, position, kind, style) => {
  if (position === undefined) return plain === undefined ? "'" : plain;
  const value = args[position];
  if (value === undefined) return all;
  if (typeof value === 'number' || value instanceof JavaNumber || value instanceof BigNumber) return new DecimalFormat({ integer: '#,##0', percent: '#,##0%' }[style] || style || '#,##0.###').format(value);
  return stringValueOf(value);
});
javaClass('java.text.MessageFormat', MessageFormat);

class Normalizer extends JavaObject {
  static normalize(value, form) { return String(value).normalize(String(form)); }
  static isNormalized(value, form) { return String(value).normalize(String(form)) === String(value); }
}
javaClass('java.text.Normalizer', Normalizer);
defineConstants(Normalizer, { Form: { NFC: 'NFC', NFD: 'NFD', NFKC: 'NFKC', NFKD: 'NFKD' } });
