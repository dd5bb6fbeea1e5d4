// Digests, HMAC, Base64, random numbers, UUIDs and URLs. MessageDigest and Mac buffer their input and
// compute the result in one host call.
//
// toByteRange returns a single byte, or a range of a byte array, as an array. It rejects strings.
const toByteRange = (x, from = 0, count = undefined) => {
  if (typeof x === 'number') return [x];
  if (!isArray(x)) throw argumentTypeMismatch;
  return bytesOf(x).slice(from, count === undefined ? undefined : from + count);
};

class MessageDigest extends JavaObject {
  constructor(name) { super(); Object.defineProperty(this, 'state', { value: { name, bytes: [] } }); }
  static getInstance(name, provider = null) { callHost('digest', name, []); return new MessageDigest(name); }
  static isEqual(a, b) { return bytesOf(a).join() === bytesOf(b).join(); }
  update(x, from = 0, count = undefined) { this.state.bytes.push(...toByteRange(x, from, count)); }
  digest(x = []) {
    const sum = callHost('digest', this.state.name, [...this.state.bytes, ...toByteRange(x)]);
    this.state.bytes = [];
    return arrayOf('byte', sum);
  }
  reset() { this.state.bytes = []; }
  getAlgorithm() { return this.state.name; }
  getDigestLength() { return callHost('digest', this.state.name, []).length; }
  toString() { return `${this.state.name} Message Digest from SUN, <${this.state.bytes.length > 0 ? 'in progress' : 'initialized'}>\n`; }
}
class SecretKeySpec extends JavaObject {
  constructor(bytes, ...rest) {
    super();
    if (!isArray(bytes)) throw noSuchMethodError('javax.crypto.spec.SecretKeySpec', null, [bytes, ...rest]);
    const [from, count] = rest.length === 3 ? rest : [0, undefined];
    Object.defineProperty(this, 'bytes', { value: toByteRange(bytes, from, count) });
    Object.defineProperty(this, 'name', { value: String(rest[rest.length - 1]) });
    if (this.bytes.length === 0) throw illegalArgument('Empty key');
  }
  getEncoded() { return arrayOf('byte', this.bytes); }
  getAlgorithm() { return this.name; }
  getFormat() { return 'RAW'; }
  equals(other) { return other instanceof SecretKeySpec && other.name === this.name && String(other.bytes) === String(this.bytes); }
}
class Mac extends JavaObject {
  constructor(name) { super(); Object.defineProperty(this, 'state', { value: { name, key: null, bytes: [] } }); }
  static getInstance(name, provider = null) {
    if (!/^Hmac/i.test(name)) throw javaError('java.security.NoSuchAlgorithmException', `Algorithm ${name} not available`);
    callHost('hmac', name, [0], []);
    return new Mac(name);
  }
  init(key) {
    if (!(key instanceof SecretKeySpec)) throw argumentTypeMismatch;
    this.state.key = key.bytes;
    this.state.bytes = [];
  }
  update(x, from = 0, count = undefined) { this.state.bytes.push(...toByteRange(x, from, count)); }
  doFinal(x = []) {
    if (this.state.key === null) throw javaError('java.lang.IllegalStateException', 'MAC not initialized');
    const sum = callHost('hmac', this.state.name, this.state.key, [...this.state.bytes, ...toByteRange(x)]);
    this.state.bytes = [];
    return arrayOf('byte', sum);
  }
  reset() { this.state.bytes = []; }
  getAlgorithm() { return this.state.name; }
  getMacLength() { return callHost('hmac', this.state.name, [0], []).length; }
}

// Base64Codec is both the encoder and the decoder of java.util.Base64. In MIME mode it wraps lines and
// ignores characters outside the alphabet. AM's Base64 classes (amBase64Class) omit the padding of base64url
// and decode more leniently.
class Base64Codec extends JavaObject {
  constructor(url, padded = true, mime = false) { super(); Object.defineProperty(this, 'state', { value: { url, ends: padded, mime } }); }
  withoutPadding() { return new Base64Codec(this.state.url, false, this.state.mime); }
  encodeToString(bytes) {
    const all = callHost('base64', this.state.url, toByteRange(bytes)).replace(/=+$/, '');
    const created = this.state.ends ? all.padEnd(Math.ceil(all.length / 4) * 4, '=') : all;
    return this.state.mime ? created.replace(/.{76}(?=.)/g, '$&\r\n') : created;
  }
  encode(bytes) { return arrayOf('byte', callHost('bytes', this.encodeToString(bytes).toString())); }
  decode(x) {
    const code = isArray(x) ? callHost('text', [...x]) : String(x);
    return arrayOf('byte', callHost('unbase64 strictly', this.state.url, this.state.mime ? code.replace(/[^\w+/=]|_/g, '') : code));
  }
}
const base64Factory = (url, mime = false) => () => new Base64Codec(url, true, mime);
const amBase64Class = (url) => class extends JavaObject {
  static encode(x) { return callHost('base64', url, bytesOf(x)); }
  static decode(x) { return arrayOf('byte', callHost('unbase64', url, String(x))); }
};

// Random returns the same sequence as java.util.Random for the same seed. Without a seed, it uses the host's
// randomness.
class Random extends JavaObject {
  constructor(seed = null) {
    super();
    Object.defineProperty(this, 'state', { value: { seed: null } });
    if (seed !== null && seed !== undefined) this.setSeed(seed);
  }
  setSeed(seed) { this.state.seed = (BigInt(Math.trunc(Number(seed))) ^ 0x5DEECE66Dn) & (1n << 48n) - 1n; }
  nextInt(from = undefined, to = undefined) {
    if (from === undefined) return nextBits(this, 32);
    if (to !== undefined) return from + this.nextInt(to - from);
    if (!(from > 0)) throw illegalArgument('bound must be positive');
    if ((from & -from) === from) return Math.floor(from * nextBits(this, 31) / 2 ** 31);
    for (;;) {
      const n = nextBits(this, 31);
      if (n - n % from + from - 1 < 2 ** 31) return n % from;
    }
  }
  nextLong() { return Number(BigInt.asIntN(64, (BigInt(nextBits(this, 32)) << 32n) + BigInt(nextBits(this, 32)))); }
  nextDouble() { return (nextBits(this, 26) * 2 ** 27 + nextBits(this, 27)) / 2 ** 53; }
  nextFloat() { return nextBits(this, 24) / 2 ** 24; }
  nextBoolean() { return nextBits(this, 1) !== 0; }
  // nextBytes fills an array with random bytes. Given a number, it returns a new array of that length.
  nextBytes(into) {
    if (typeof into === 'number') return arrayOf('byte', callHost('random', into));
    if (this.state.seed === null) callHost('random', into.length).forEach((b, i) => { into[i] = b; });
    else for (let i = 0, four; i < into.length; i++, four >>= 8) { if (i % 4 === 0) four = this.nextInt(); into[i] = four << 24 >> 24; }
    return undefined;
  }
}
const nextBits = (random, count) => {
  const { state } = random;
  if (state.seed === null) return Math.floor(Math.random() * 2 ** count) - (count === 32 ? 2 ** 31 : 0);
  state.seed = state.seed * 0x5DEECE66Dn + 0xBn & (1n << 48n) - 1n;
  return Number(BigInt.asIntN(32, state.seed >> BigInt(48 - count)));
};
class SecureRandom extends Random {
  constructor(seed = null) { super(); }
  static getInstance(name, provider = null) { return new SecureRandom(); }
  static getInstanceStrong() { return new SecureRandom(); }
  setSeed(seed) {}
  generateSeed(count) { return arrayOf('byte', callHost('random', count)); }
}

class UUID extends JavaObject {
  constructor(id, low = undefined) {
    super();
    const half = (n) => (BigInt(n) & (1n << 64n) - 1n).toString(16).padStart(16, '0');
    Object.defineProperty(this, 'id', { value: low === undefined ? id : (half(id) + half(low)).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-') });
  }
  static randomUUID() { return new UUID(callHost('uuid')); }
  static fromString(id) {
    if (!/^[0-9a-f]{1,8}(-[0-9a-f]{1,4}){3}-[0-9a-f]{1,12}$/i.test(requireNonNull(id))) throw illegalArgument(`Invalid UUID string: ${id}`);
    return new UUID(id.toLowerCase().split('-').map((part, i) => part.padStart([8, 4, 4, 4, 12][i], '0')).join('-'));
  }
  static nameUUIDFromBytes(bytes) {
    const sum = callHost('digest', 'MD5', bytesOf(bytes)).map((b) => b & 255);
    [sum[6], sum[8]] = [sum[6] & 15 | 48, sum[8] & 63 | 128];
    return new UUID(sum.map((b) => b.toString(16).padStart(2, '0')).join('').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'));
  }
  variant() { return 2; }
  version() { return parseInt(this.id[14], 16); }
  getMostSignificantBits() { return Number(BigInt.asIntN(64, BigInt(`0x${this.id.replace(/-/g, '').slice(0, 16)}`))); }
  getLeastSignificantBits() { return Number(BigInt.asIntN(64, BigInt(`0x${this.id.replace(/-/g, '').slice(16)}`))); }
  equals(other) { return other instanceof UUID && other.id === this.id; }
  compareTo(other) { return compare(this.id, other.id); }
  hashCode() { return this.id.replace(/-/g, '').match(/.{8}/g).reduce((h, part) => h ^ parseInt(part, 16), 0); }
  toString() { return this.id; }
}

const percentEncodeByte = (b) => `%${(b & 255).toString(16).toUpperCase().padStart(2, '0')}`;
class URLEncoder extends JavaObject {
  static encode(x, charset = 'UTF-8') { lookupCharset(charset); return String(requireNonNull(x)).replace(/[^\w*. -]/gu, (sign) => [...StringMethods.prototype.getBytes.call(sign, charset)].map(percentEncodeByte).join('')).replace(/ /g, '+'); }
}
class URLDecoder extends JavaObject {
  static decode(x, charset = 'UTF-8') {
    const [all, wrong] = /%(?![0-9a-f]{2})(..?)?/i.exec(x) || [];
    if (all !== undefined) throw illegalArgument(`URLDecoder: ${wrong === undefined || wrong.length < 2 ? 'Incomplete trailing escape (%) pattern' : `Illegal hex characters in escape (%) pattern - Error at index ${/^[0-9a-f]/i.test(wrong) ? 1 : 0} in: "${wrong}"`}`);
    return x.replace(/\+/g, ' ').replace(/(?:%..)+/g, (codes) => decodeBytes(codes.slice(1).split('%').map((code) => parseInt(code, 16)), charset));
  }
}
// findURISyntaxError returns Java's message for the first invalid character of a URI, or null if there is
// none.
const findURISyntaxError = (uri) => {
  const found = /[\0-\x20<>"{}|\\^`\x7f]|%(?![\da-f]{2})/i.exec(uri);
  if (found === null) return null;
  const before = uri.slice(0, found.index);
  const part = before.includes('#') ? 'fragment' : before.includes('?') ? 'query' : 'path';
  return `${found[0] === '%' ? 'Malformed escape pair' : `Illegal character in ${part}`} at index ${found.index}: ${uri}`;
};
class JavaURI extends JavaObject {
  constructor(value) {
    super();
    const wrong = findURISyntaxError(value);
    if (wrong !== null) throw javaError('java.net.URISyntaxException', wrong);
    const [, scheme = null, authority = null, path, query = null, fragment = null] = /^(?:([a-z][\w+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/i.exec(value);
    const opaque = scheme !== null && authority === null && !path.startsWith('/');
    Object.defineProperty(this, 'state', { value: { value, scheme, authority, path: opaque ? null : path, query, fragment } });
  }
  static create(value) {
    if (findURISyntaxError(value) !== null) throw illegalArgument(findURISyntaxError(value));
    return new JavaURI(value);
  }
  getScheme() { return this.state.scheme; }
  getAuthority() { return this.state.authority; }
  getUserInfo() { const [, user = null] = /^(.*)@/.exec(this.state.authority) || []; return user; }
  getHost() { const [, host = null] = /^(?:.*@)?(\[.*\]|[a-z\d.-]+)(?::\d*)?$/i.exec(this.state.authority || '') || []; return host; }
  getPort() { const [, port = -1] = /:(\d+)$/.exec(this.state.authority) || []; return Number(port); }
  getRawPath() { return this.state.path; }
  getRawQuery() { return this.state.query; }
  getRawFragment() { return this.state.fragment; }
  getPath() { return percentDecode(this.state.path); }
  getQuery() { return percentDecode(this.state.query); }
  getFragment() { return percentDecode(this.state.fragment); }
  isAbsolute() { return this.state.scheme !== null; }
  toURL() { return new JavaURL(this.state.value); }
  toASCIIString() { return encodeURI(this.state.value).replace(/%25/g, '%'); }
  equals(other) { return other instanceof JavaURI && other.state.value === this.state.value; }
  hashCode() { return javaHashCode(this.state.value); }
  toString() { return this.state.value; }
}
const percentDecode = (x) => (x === null ? null : x.replace(/(?:%..)+/g, (codes) => decodeBytes(codes.slice(1).split('%').map((code) => parseInt(code, 16)), 'UTF-8')));
// JavaURL is java.net.URL. It requires a known protocol, and its getters do not decode percent escapes.
class JavaURL extends JavaObject {
  constructor(value) {
    super();
    const [, protocol] = /^(https?|ftp|file|jar):/i.exec(value) || [];
    if (protocol === undefined) throw javaError('java.net.MalformedURLException', /^([a-z][\w+.-]*):/i.test(value) ? `unknown protocol: ${value.split(':')[0]}` : `no protocol: ${value}`);
    const [, authority = '', path, query = null, ref = null] = /^[^:]*:(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/.exec(value);
    Object.defineProperty(this, 'state', { value: { value, protocol: protocol.toLowerCase(), authority, path, query, ref } });
  }
  getProtocol() { return this.state.protocol; }
  getAuthority() { return this.state.authority; }
  getHost() { return this.state.authority.replace(/^.*@|:\d*$/g, ''); }
  getPort() { const [, port = -1] = /:(\d+)$/.exec(this.state.authority) || []; return Number(port); }
  getDefaultPort() { return { http: 80, https: 443, ftp: 21 }[this.state.protocol] ?? -1; }
  getPath() { return this.state.path; }
  getQuery() { return this.state.query; }
  getFile() { return this.state.path + (this.state.query === null ? '' : `?${this.state.query}`); }
  getRef() { return this.state.ref; }
  toURI() { return new JavaURI(this.state.value); }
  toExternalForm() { return this.state.value; }
  equals(other) { return other instanceof JavaURL && other.state.value === this.state.value; }
  toString() { return this.state.value; }
}

for (const [name, C] of Object.entries({
  'java.security.MessageDigest': MessageDigest, 'javax.crypto.Mac': Mac, 'javax.crypto.spec.SecretKeySpec': SecretKeySpec,
  'java.util.Base64$Encoder': Base64Codec,
  'java.util.Base64': Object.assign(class extends JavaObject {}, { getEncoder: base64Factory(false), getDecoder: base64Factory(false), getUrlEncoder: base64Factory(true), getUrlDecoder: base64Factory(true), getMimeEncoder: base64Factory(false, true), getMimeDecoder: base64Factory(false, true) }),
  'org.forgerock.util.encode.Base64': amBase64Class(false), 'org.forgerock.util.encode.Base64url': amBase64Class(true),
  'java.util.Random': Random, 'java.security.SecureRandom': SecureRandom, 'java.util.UUID': UUID,
  'java.net.URLEncoder': URLEncoder, 'java.net.URLDecoder': URLDecoder, 'java.net.URI': JavaURI, 'java.net.URL': JavaURL,
})) javaClass(name, C);
// AM's ThreadLocalSecureRandom is exposed as an instance. The second name is an alias from Sojourn's first
// release.
for (const name of ['org.forgerock.openam.shared.security.ThreadLocalSecureRandom', 'org.forgerock.openam.utils.ThreadLocalSecureRandom']) classes[name] = new SecureRandom();
