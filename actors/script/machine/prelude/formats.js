// How Java writes values down: String.format, DecimalFormat, MessageFormat.
const wrongFormat = (name, message) => javaError(`java.util.${name}`, message);
const grouped = (digits) => digits.replace(/\B(?=(\d{3})+$)/g, ',');

// formatted is Java's String.format. A number of JavaScript is a fraction, which %d refuses.
const formatted = (pattern, args) => {
  let next = 0;
  return pattern.replace(/%(?:(\d+)\$|(<))?([-#+ 0,(]*)(\d+)?(?:\.(\d+))?([a-zA-Z%])([a-zA-Z])?/g, (all, place, again, flags, width, precision, kind, part) => {
    const rest = kind.toLowerCase() === 't' ? '' : part || '';
    const pad = (out) => (flags.includes('-') ? out.padEnd(width || 0) : out.padStart(width || 0)) + rest;
    if (kind === '%') return pad('%');
    if (kind === 'n') return `\n${rest}`;
    const at = place ? place - 1 : again ? next - 1 : next++;
    if (at >= args.length) throw wrongFormat('MissingFormatArgumentException', `Format specifier '${all.slice(0, all.length - rest.length)}'`);
    const out = conversion(args[at], kind, flags, width, precision, part);
    return pad(/[A-Z]/.test(kind) && kind !== 'T' ? out.toUpperCase() : out);
  });
};
const conversion = (value, kind, flags, width, precision, part) => {
  const refuse = () => wrongFormat('IllegalFormatConversionException', `${kind} != ${typeof value === 'number' ? 'java.lang.Double' : typeof value === 'string' ? 'java.lang.String' : typeof value === 'boolean' ? 'java.lang.Boolean' : nameOf(value)}`);
  const signed = (negative, digits) => {
    const sign = negative ? (flags.includes('(') ? '(' : '-') : flags.includes('+') ? '+' : flags.includes(' ') ? ' ' : '';
    const end = sign === '(' ? ')' : '';
    return sign + (flags.includes('0') ? digits.padStart((width || 0) - sign.length - end.length, '0') : digits) + end;
  };
  switch (kind.toLowerCase()) {
    case 's': return precision === undefined ? valueText(value) : valueText(value).slice(0, precision);
    case 'b': return String(typeof value === 'boolean' ? value : value !== null);
    case 'h': return value === null ? 'null' : (codeOf(value) >>> 0).toString(16);
    case 't': return written(fields({ Y: 'yyyy', m: 'MM', d: 'dd', H: 'HH', M: 'mm', S: 'ss', B: 'MMMM', A: 'EEEE', F: 'yyyy-MM-dd', T: 'HH:mm:ss', R: 'HH:mm', y: 'yy', e: 'd', L: 'SSS' }[part] || part, olderLetters), shownIn(localZone(), Number(value)), localZone(), Number(value), true);
  }
  if (value === null) return 'null';
  const isWhole = value instanceof Whole || value instanceof BigInteger;
  switch (kind.toLowerCase()) {
    case 'c': if (!(value instanceof Whole)) throw refuse(); return String.fromCodePoint(value);
    case 'd': {
      if (!isWhole) throw refuse();
      const digits = String(value).replace('-', '');
      return signed(value < 0, flags.includes(',') ? grouped(digits) : digits);
    }
    case 'x': case 'o': {
      if (!isWhole) throw refuse();
      const radix = kind === 'o' ? 8 : 16;
      return signed(false, (flags.includes('#') ? (radix === 8 ? '0' : '0x') : '') + (value instanceof BigInteger ? value.n.toString(radix) : bits(value.valueOf(), radix, value instanceof Long ? 64 : 32)));
    }
    case 'f': case 'e': case 'g': {
      if (isWhole || typeof value !== 'number' && !(value instanceof JavaNumber) && !(value instanceof BigDecimal)) throw refuse();
      const n = value.valueOf();
      if (!Number.isFinite(n)) return String(n);
      const places = precision === undefined ? 6 : Number(precision);
      const power = n === 0 ? 0 : Math.floor(Math.log10(Math.abs(n)));
      if (kind.toLowerCase() === 'e' || kind.toLowerCase() === 'g' && (power < -4 || power >= places)) {
        return signed(n < 0, Math.abs(n).toExponential(kind.toLowerCase() === 'e' ? places : places - 1).replace(/e([-+])(\d)$/, 'e$10$2'));
      }
      const all = new BigDecimal(value instanceof BigDecimal ? String(value) : valueText(n)).abs().setScale(kind.toLowerCase() === 'f' ? places : Math.max(places - 1 - power, 0), 'HALF_UP').toPlainString();
      const [whole, behind] = String(all).split('.');
      return signed(n < 0, (flags.includes(',') ? grouped(whole) : whole) + (behind === undefined ? '' : `.${behind}`));
    }
  }
  throw wrongFormat('UnknownFormatConversionException', `Conversion = '${kind}'`);
};

// Signs between digits are those of English.
const withPoint = (pattern, locale) => {
  if (!isEnglish(locale)) throw javaError('java.lang.UnsupportedOperationException', `numbers can be formatted only for English locales, not for ${locale}`);
  return new DecimalFormat(pattern);
};
class DecimalFormat extends JavaObject {
  constructor(pattern = '#,##0.###', symbols = null) {
    super();
    const [, before, numeric, after] = /^((?:'[^']*'|[^#0,.'])*)([#0,.]+)(.*)$/.exec(pattern.split(';')[0]) || [];
    if (numeric === undefined) throw illegal(`Malformed pattern "${pattern}"`);
    const [whole, part = ''] = numeric.split('.');
    Object.defineProperty(this, 'is', { value: {
      pattern, before: before.replace(/'/g, ''), after: after.replace(/'/g, ''), group: whole.includes(','),
      whole: whole.replace(/[#,]/g, '').length, least: part.replace(/#/g, '').length, most: part.length, mode: 'HALF_EVEN',
    } });
  }
  static getInstance(locale = null) { return withPoint('#,##0.###', locale); }
  static getNumberInstance(locale = null) { return withPoint('#,##0.###', locale); }
  static getIntegerInstance(locale = null) { return withPoint('#,##0', locale); }
  static getPercentInstance(locale = null) { return withPoint('#,##0%', locale); }
  static getCurrencyInstance(locale = null) { return withPoint('$#,##0.00', locale); }
  setMaximumFractionDigits(n) { this.is.most = n; this.is.least = Math.min(this.is.least, n); }
  setMinimumFractionDigits(n) { this.is.least = n; this.is.most = Math.max(this.is.most, n); }
  setMinimumIntegerDigits(n) { this.is.whole = n; }
  setGroupingUsed(on) { this.is.group = on; }
  setRoundingMode(mode) { this.is.mode = modeOf(mode); }
  toPattern() { return this.is.pattern; }
  format(value) {
    const { before, after, group, whole, least, most, mode } = this.is;
    if (typeof value !== 'number' && !(value instanceof JavaNumber) && !(value instanceof BigNumber)) throw illegal('Cannot format given Object as a Number');
    let n = value instanceof BigNumber ? new BigDecimal(String(value)) : new BigDecimal(value);
    if (after.includes('%')) n = n.multiply(new BigDecimal(100n));
    const [digits, part = ''] = String(n.abs().setScale(most, mode).toPlainString()).split('.');
    const kept = part.replace(/0+$/, '').padEnd(least, '0');
    const padded = digits.replace(/^0+/, '').padStart(whole, '0') || (kept === '' ? '0' : '');
    return `${n.signum() < 0 && /[1-9]/.test(digits + part) ? '-' : ''}${before}${group ? grouped(padded) : padded}${kept === '' ? '' : `.${kept}`}${after}`;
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
  static format(pattern, ...args) { return messageOf(pattern, spread(args)); }
  format(args) { return messageOf(this.pattern, within(args)); }
  toPattern() { return this.pattern; }
}
const messageOf = (pattern, args) => pattern.replace(/''|'([^']*)'|\{(\d+)(?:,(\w+)(?:,([^}]*))?)?\}/g, (all, plain, place, kind, style) => {
  if (place === undefined) return plain === undefined ? "'" : plain;
  const value = args[place];
  if (value === undefined) return all;
  if (typeof value === 'number' || value instanceof JavaNumber || value instanceof BigNumber) return new DecimalFormat({ integer: '#,##0', percent: '#,##0%' }[style] || style || '#,##0.###').format(value);
  return valueText(value);
});
javaClass('java.text.MessageFormat', MessageFormat);

class Normalizer extends JavaObject {
  static normalize(value, form) { return String(value).normalize(String(form)); }
  static isNormalized(value, form) { return String(value).normalize(String(form)) === String(value); }
}
javaClass('java.text.Normalizer', Normalizer);
constants(Normalizer, { Form: { NFC: 'NFC', NFD: 'NFD', NFKC: 'NFKC', NFKD: 'NFKD' } });
