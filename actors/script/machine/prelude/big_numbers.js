// BigInteger and BigDecimal. As in Java, a JavaScript number converts to its exact binary value, not its
// shortest decimal form.
const roundingModes = ['UP', 'DOWN', 'CEILING', 'FLOOR', 'HALF_UP', 'HALF_DOWN', 'HALF_EVEN', 'UNNECESSARY'];
const powerOfTen = (n) => 10n ** BigInt(n);
const absBigInt = (n) => (n < 0n ? -n : n);
const arithmeticError = (message) => javaError('java.lang.ArithmeticException', message);

// divideRounded divides two BigInts and rounds the result according to a Java RoundingMode.
const divideRounded = (a, b, mode) => {
  const down = a / b;
  const rest = a % b;
  if (rest === 0n) return down;
  const sign = a < 0n === b < 0n ? 1n : -1n;
  const half = absBigInt(rest) * 2n - absBigInt(b);
  const up = {
    UP: true, DOWN: false, CEILING: sign > 0n, FLOOR: sign < 0n,
    HALF_UP: half >= 0n, HALF_DOWN: half > 0n, HALF_EVEN: half > 0n || half === 0n && absBigInt(down) % 2n === 1n,
  }[mode];
  if (up === undefined) throw arithmeticError('Rounding necessary');
  return up ? down + sign : down;
};
const roundingModeName = (mode) => (typeof mode === 'number' ? roundingModes[mode] : String(mode));

class BigNumber extends JavaObject {
  intValue() { return Number(BigInt.asIntN(32, this.floor())); }
  longValue() { return Number(BigInt.asIntN(64, this.floor())); }
  doubleValue() { return Number(String(this)); }
  floatValue() { return Math.fround(Number(String(this))); }
  compareTo(other) { return this.minus(other) < 0n ? -1 : this.minus(other) > 0n ? 1 : 0; }
  max(other) { return this.compareTo(other) < 0 ? other : this; }
  min(other) { return this.compareTo(other) > 0 ? other : this; }
  valueOf() { return Number(String(this)); }
  toJSON() { return Number(String(this)); }
}

class BigInteger extends BigNumber {
  constructor(value, digits = 10) {
    super();
    let n;
    if (typeof value === 'bigint') n = value;
    else if (isArray(value)) n = BigInt.asIntN(8 * Math.max(value.length, 1), iterableToArray(value).reduce((all, b) => all << 8n | BigInt(b & 255), 0n));
    else if (isArray(digits)) n = BigInt(value) * iterableToArray(digits).reduce((all, b) => all << 8n | BigInt(b & 255), 0n);
    else {
      const plain = String(value).toLowerCase();
      if (!/^[-+]?[0-9a-z]+$/.test(plain) || [...plain.replace(/^[-+]/, '')].some((sign) => parseInt(sign, 36) >= digits)) throw javaError('java.lang.NumberFormatException', `For input string: "${value}"`);
      n = [...plain.replace(/^[-+]/, '')].reduce((all, sign) => all * BigInt(digits) + BigInt(parseInt(sign, 36)), 0n);
      if (plain[0] === '-') n = -n;
    }
    Object.defineProperty(this, 'n', { value: n });
  }
  static valueOf(n) { return new BigInteger(BigInt(Math.trunc(n))); }
  floor() { return this.n; }
  minus(other) { return this.n - other.n; }
  add(other) { return new BigInteger(this.n + other.n); }
  subtract(other) { return new BigInteger(this.n - other.n); }
  multiply(other) { return new BigInteger(this.n * other.n); }
  divide(other) { if (other.n === 0n) throw arithmeticError('BigInteger divide by zero'); return new BigInteger(this.n / other.n); }
  remainder(other) { if (other.n === 0n) throw arithmeticError('BigInteger divide by zero'); return new BigInteger(this.n % other.n); }
  mod(other) { if (other.n <= 0n) throw arithmeticError('BigInteger: modulus not positive'); return new BigInteger((this.n % other.n + other.n) % other.n); }
  pow(n) { return new BigInteger(this.n ** BigInt(n)); }
  modPow(n, by) {
    let [all, base, rest] = [1n, (this.n % by.n + by.n) % by.n, n.n];
    for (; rest > 0n; rest >>= 1n) { if (rest & 1n) all = all * base % by.n; base = base * base % by.n; }
    return new BigInteger(all);
  }
  negate() { return new BigInteger(-this.n); }
  abs() { return new BigInteger(absBigInt(this.n)); }
  signum() { return this.n > 0n ? 1 : this.n < 0n ? -1 : 0; }
  and(other) { return new BigInteger(this.n & other.n); }
  or(other) { return new BigInteger(this.n | other.n); }
  xor(other) { return new BigInteger(this.n ^ other.n); }
  shiftLeft(n) { return new BigInteger(this.n << BigInt(n)); }
  shiftRight(n) { return new BigInteger(this.n >> BigInt(n)); }
  testBit(n) { return (this.n >> BigInt(n) & 1n) === 1n; }
  bitLength() { return this.n === 0n ? 0 : (this.n < 0n ? -this.n - 1n : this.n).toString(2).length; }
  toByteArray() {
    const count = Math.floor(this.bitLength() / 8) + 1;
    return arrayOf('byte', Array.from({ length: count }, (_, i) => Number(BigInt.asIntN(8, this.n >> BigInt(8 * (count - 1 - i))))));
  }
  equals(other) { return other instanceof BigInteger && other.n === this.n; }
  hashCode() { return Number(BigInt.asIntN(32, this.n)); }
  toString(digits = 10) { return this.n.toString(digits); }
}

class BigDecimal extends BigNumber {
  // A BigDecimal is the unscaled value n divided by 10 to the power of digits, which is Java's scale.
  constructor(value, digits = 0) {
    super();
    let [n, scale] = [value, digits];
    if (value instanceof BigInteger) n = value.n;
    else if (typeof value === 'number' || value instanceof JavaNumber) [n, scale] = toExactDecimal(Number(value));
    else if (typeof value !== 'bigint') {
      const [, sign, whole, part = '', power = '0'] = /^([-+]?)(\d*)(?:\.(\d*))?(?:e([-+]?\d+))?$/i.exec(String(value)) || [];
      if (whole === undefined || whole + part === '') throw javaError('java.lang.NumberFormatException', null);
      [n, scale] = [BigInt(`${whole}${part}`) * (sign === '-' ? -1n : 1n), part.length - Number(power)];
    }
    Object.defineProperty(this, 'n', { value: n });
    Object.defineProperty(this, 'digits', { value: scale });
  }
  static valueOf(value, digits = undefined) { return digits === undefined ? new BigDecimal(stringValueOf(value)) : new BigDecimal(BigInt(Math.trunc(value)), digits); }
  floor() { return this.digits > 0 ? this.n / powerOfTen(this.digits) : this.n * powerOfTen(-this.digits); }
  at(digits) { return this.n * powerOfTen(digits - this.digits); }
  minus(other) { const digits = Math.max(this.digits, other.digits); return this.at(digits) - other.at(digits); }
  add(other) { const digits = Math.max(this.digits, other.digits); return new BigDecimal(this.at(digits) + other.at(digits), digits); }
  subtract(other) { return new BigDecimal(this.minus(other), Math.max(this.digits, other.digits)); }
  multiply(other) { return new BigDecimal(this.n * other.n, this.digits + other.digits); }
  divide(other, digits = undefined, mode = undefined) {
    if (other.n === 0n) throw arithmeticError(this.n === 0n ? 'Division undefined' : 'Division by zero');
    if (digits === undefined) {
      // Without a scale, return the exact quotient, or throw if its decimal expansion does not terminate.
      const minScale = this.digits - other.digits;
      for (let more = Math.max(minScale, 0); more <= minScale + 400; more++) {
        const a = this.n * powerOfTen(more - minScale);
        if (a % other.n === 0n) return new BigDecimal(a / other.n, more);
      }
      throw arithmeticError('Non-terminating decimal expansion; no exact representable decimal result.');
    }
    if (mode === undefined) [digits, mode] = [this.digits, digits];
    const up = digits + other.digits - this.digits;
    return new BigDecimal(divideRounded(up > 0 ? this.n * powerOfTen(up) : this.n, up < 0 ? other.n * powerOfTen(-up) : other.n, roundingModeName(mode)), digits);
  }
  remainder(other) { return this.subtract(new BigDecimal(this.at(Math.max(this.digits, other.digits)) / other.at(Math.max(this.digits, other.digits)), 0).multiply(other)); }
  setScale(digits, mode = 'UNNECESSARY') {
    return new BigDecimal(digits >= this.digits ? this.at(digits) : divideRounded(this.n, powerOfTen(this.digits - digits), roundingModeName(mode)), digits);
  }
  pow(n) { return new BigDecimal(this.n ** BigInt(n), this.digits * n); }
  negate() { return new BigDecimal(-this.n, this.digits); }
  abs() { return new BigDecimal(absBigInt(this.n), this.digits); }
  signum() { return this.n > 0n ? 1 : this.n < 0n ? -1 : 0; }
  scale() { return this.digits; }
  precision() { return String(absBigInt(this.n)).length; }
  toBigInteger() { return new BigInteger(this.floor()); }
  stripTrailingZeros() {
    let [n, digits] = [this.n, this.n === 0n ? 0 : this.digits];
    while (n !== 0n && n % 10n === 0n) { n /= 10n; digits--; }
    return new BigDecimal(n, digits);
  }
  equals(other) { return other instanceof BigDecimal && other.n === this.n && other.digits === this.digits; }
  hashCode() { return Number(BigInt.asIntN(32, this.n * 31n + BigInt(this.digits))); }
  toPlainString() {
    if (this.digits <= 0) return String(this.at(0));
    const all = String(absBigInt(this.n)).padStart(this.digits + 1, '0');
    return `${this.n < 0n ? '-' : ''}${all.slice(0, -this.digits)}.${all.slice(-this.digits)}`;
  }
  toString() {
    const all = String(absBigInt(this.n));
    const power = all.length - 1 - this.digits;
    if (this.digits >= 0 && power >= -6) return this.toPlainString();
    return `${this.n < 0n ? '-' : ''}${all[0]}${all.length > 1 ? `.${all.slice(1)}` : ''}E${power > 0 ? '+' : ''}${power}`;
  }
}
// toExactDecimal returns the unscaled value and the scale that represent a JavaScript number exactly.
const toExactDecimal = (value) => {
  if (!Number.isFinite(value)) throw javaError('java.lang.NumberFormatException', 'Infinite or NaN');
  let digits = 0;
  let n = value;
  while (!Number.isInteger(n)) { n *= 2; digits++; }
  return [BigInt(n) * 5n ** BigInt(digits), digits];
};

javaClass('java.math.BigInteger', BigInteger);
javaClass('java.math.BigDecimal', BigDecimal);
for (const C of [BigInteger, BigDecimal]) defineConstants(C, { ZERO: new C(0n), ONE: new C(1n), TWO: new C(2n), TEN: new C(10n) });
javaClass('java.math.RoundingMode', defineConstants(class RoundingMode extends JavaObject {}, Object.fromEntries(roundingModes.map((mode) => [mode, mode]))));
defineConstants(BigDecimal, Object.fromEntries(roundingModes.map((mode, i) => [`ROUND_${mode}`, i])));
