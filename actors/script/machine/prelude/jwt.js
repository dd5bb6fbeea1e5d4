// JWTs, by the chain of calls that AM's own classes have.
//
// A key is bytes, or a JWK. secretIn finds it in whatever AM wraps it.
const secretIn = (key) => {
  if (key instanceof Secret) return key.of.key;
  if (key !== null && typeof key === 'object' && typeof key.getEncoded === 'function') return bytesOf(key.getEncoded());
  if (isArray(key)) return bytesOf(key);
  if (key === null || typeof key !== 'object') throw illegal('a key is required, such as new javax.crypto.spec.SecretKeySpec(bytes, "Hmac")');
  return raw(key);
};
class Secret extends JavaObject {
  constructor(key = undefined) { super(); Object.defineProperty(this, 'of', { value: { key: key === undefined ? null : secretIn(key) } }); }
}
class SecretBuilder extends Secret {
  secretKey(key) { this.of.key = secretIn(key); return this; }
  publicKey(key) { return this.secretKey(key); }
  stableId(id) { return this; } // names a key among others, and when it ends: there is one here
  expiresIn(amount, unit, clock) { return this; }
  expiresAt(instant) { return this; }
  build(purpose = null) { return new Secret(this); }
}
class RsaJWK extends JavaObject {
  static parse(key) {
    const found = typeof key === 'string' ? parsed(key) : raw(key);
    const made = new RsaJWK();
    Object.defineProperty(made, 'key', { value: found });
    return made;
  }
  toRSAPrivateKey() { return new Secret(this.key); }
  toRSAPublicKey() { const { kty, n, e, kid } = this.key; return new Secret({ kty, n, e, kid }); }
  getKeyId() { return this.key.kid ?? null; }
}

// Times are seconds in a JWT, and dates for scripts.
const dated = ['exp', 'iat', 'nbf'];
const claimOf = (name, value) => {
  const plain = raw(value);
  if (plain === null || typeof plain !== 'object' || isArray(plain) || isPlain(plain)) return plain;
  return dated.includes(name) ? Math.floor(Number(plain.getTime()) / 1000) : String(plain);
};
class ClaimsSet extends JavaObject {
  constructor(claims = {}) { super(); Object.defineProperty(this, 'claims', { value: { ...raw(claims) } }); }
  getClaim(name, kind = null) {
    const value = this.claims[name];
    if (value === undefined) return null;
    return dated.includes(name) ? new JavaDate(value * 1000) : java(name === 'aud' ? [].concat(value) : value);
  }
  get(name) { return new JsonValue(java(this.claims[name] ?? null)); }
  isDefined(name) { return Object.hasOwn(this.claims, name); }
  keys() { return setOf(Object.keys(this.claims)); }
  setClaim(name, value) { this.claims[name] = claimOf(name, value); return this; }
  setClaims(all) { for (const [name, value] of entriesOf(new JavaMap(all))) this.setClaim(String(name), given(value)); return this; }
  addAudience(one) { this.claims.aud = this.claims.aud === undefined ? String(one) : [].concat(this.claims.aud, String(one)); return this; }
  toJsonValue() { return new JsonValue(java(this.claims)); }
  toString() { return JSON.stringify(this.claims); }
}
class ClaimsBuilder extends ClaimsSet {
  claim(name, value) { return this.setClaim(name, value); }
  claims(all) { return this.setClaims(all); }
  build() { return new ClaimsSet(this.claims); }
}
for (const [claim, names] of Object.entries({ iss: 'issuer', sub: 'subject', jti: 'jwtId', typ: 'type', prn: 'principal', exp: 'expirationTime', iat: 'issuedAtTime', nbf: 'notBeforeTime', aud: 'audience' })) {
  const upper = names[0].toUpperCase() + names.slice(1);
  const put = function put(value) { return this.setClaim(claim, value); };
  ClaimsSet.prototype[`set${upper}`] = put;
  ClaimsSet.prototype[`get${upper}`] ||= function read() { return this.getClaim(claim); };
  ClaimsBuilder.prototype[claim] = put;
  ClaimsBuilder.prototype[names] = put;
}

class Handler extends Secret {}
// A builder wraps its claims as often as its script says: signed, encrypted, or one in the other.
class JwtBuilder extends JavaObject {
  #layers;
  #claims = new ClaimsSet();
  constructor(layer) { super(); this.#layers = [{ headers: {}, ...layer }]; }
  get #last() { return this.#layers[this.#layers.length - 1]; }
  headers() { return this; }
  header(name, value) { this.#last.headers[name] = raw(value); return this; }
  headerIfNotNull(name, value) { return value === null ? this : this.header(name, value); }
  alg(algorithm) { return this.header('alg', valueText(algorithm)); }
  enc(way) {
    if (valueText(way) !== 'A128CBC-HS256') throw absent(`the encryption ${valueText(way)}`);
    return this;
  }
  kid(id) { return this.header('kid', id); }
  cty(type) { return this.header('cty', type); }
  typ(type) { return this.header('typ', valueText(type)); }
  zip(way) { if (!/^NONE$/i.test(valueText(way))) throw absent('a compressed JWT'); return this; }
  done() { return this; }
  claims(all) { this.#claims = all; return this; }
  encrypt(key) { this.#layers.push({ encrypts: true, key: secretIn(key), headers: {} }); return this; }
  signedWith(handler, algorithm = null) { this.#layers.push({ key: secretIn(handler), headers: {} }); return algorithm === null ? this : this.alg(algorithm); }
  sign(handler, algorithm = null) { return this.signedWith(handler, algorithm); }
  asJwt() { return new Jwt(this.build()); }
  build() {
    return this.#layers.reduce((inside, { encrypts, key, headers }) => {
      const { alg = 'HS256', ...others } = headers;
      return encrypts ? ask('encrypt', key, inside, others) : ask('sign', alg, key, inside, others);
    }, String(this.#claims));
  }
}
class JwtBuilderFactory extends JavaObject {
  claims() { return new ClaimsBuilder(); }
  jws(handler) { return new JwtBuilder({ key: secretIn(handler) }); }
  jwe(key) { return new JwtBuilder({ encrypts: true, key: secretIn(key) }); }
  reconstruct(jwt, kind = null) { return new Jwt(valueText(jwt)); }
}

const partOf = (jwt, i) => {
  try {
    return ask('text', ask('unbase64', true, jwt.split('.')[i]));
  } catch {
    throw javaError('org.forgerock.json.jose.exceptions.InvalidJwtException', 'not right number of dots, or no base64url between them');
  }
};
class JwtHeader extends JavaObject {
  constructor(all) { super(); Object.defineProperty(this, 'all', { value: all }); }
  getAlgorithm() { return this.all.alg ?? null; }
  getKeyId() { return this.all.kid ?? null; }
  getContentType() { return this.all.cty ?? null; }
  getParameter(name) { return java(this.all[name] ?? null); }
  getParameters() { return java(this.all); }
}
// A Jwt is read from outside to inside: what is encrypted once its key is there.
class Jwt extends JavaObject {
  #jwt; // as it was given
  #signed = null; // the part of it that has a signature
  #encrypted = null; // the part that is still to be decrypted
  #claims = null;
  constructor(jwt) { super(); this.#jwt = jwt; this.#open(jwt); }
  #open(part) {
    if (part.startsWith('{')) this.#claims = new ClaimsSet(parsed(part));
    else if (part.split('.').length === 5) this.#encrypted = part;
    else {
      if (part.split('.').length !== 3) throw javaError('org.forgerock.json.jose.exceptions.InvalidJwtException', 'not right number of dots');
      this.#signed = part;
      this.#open(partOf(part, 1));
    }
  }
  getHeader() { return new JwtHeader(parsed(partOf(this.#signed || this.#jwt, 0))); }
  getClaimsSet() { return this.#claims; }
  getSignedJwt() { return this; }
  decrypt(key) {
    if (this.#encrypted === null) return this;
    const inside = ask('decrypt', this.#encrypted, secretIn(key));
    if (inside === null) throw javaError('org.forgerock.json.jose.exceptions.JweDecryptionException', 'Decryption failed');
    this.#encrypted = null;
    this.#open(inside);
    return this;
  }
  verify(handler) { return this.#signed !== null && ask('verify', this.#signed, secretIn(handler)) !== null; }
  build() { return this.#jwt; }
  toString() { return this.#jwt; }
}

const jose = 'org.forgerock.json.jose.';
const secretsIn = 'org.forgerock.secrets.';
for (const [C, names] of [
  [SecretBuilder, [`${secretsIn}SecretBuilder`]],
  [Secret, ['SigningKey', 'VerificationKey', 'DataEncryptionKey', 'DataDecryptionKey', 'KeyEncryptionKey', 'KeyDecryptionKey'].map((name) => `${secretsIn}keys.${name}`)],
  [Handler, ['Hmac', 'RSA', 'ECDSA'].flatMap((name) => ['', 'Secret'].map((by) => `${jose}jws.handlers.${by}${name}SigningHandler`))],
  [RsaJWK, [`${jose}jwk.RsaJWK`]],
  [JwtBuilderFactory, [`${jose}builders.JwtBuilderFactory`]],
  [JwtBuilder, [`${jose}builders.JwtBuilder`]],
  [ClaimsBuilder, [`${jose}builders.JwtClaimsSetBuilder`]],
  [ClaimsSet, [`${jose}jwt.JwtClaimsSet`]],
  [JwtHeader, [`${jose}jwt.JwtHeader`, `${jose}jws.JwsHeader`, `${jose}jwe.JweHeader`]],
  [Jwt, [`${jose}jws.SignedJwt`, `${jose}jws.EncryptedThenSignedJwt`, `${jose}jwe.SignedThenEncryptedJwt`]],
]) for (const name of names) javaClass(name, C);
Object.assign(classes, {
  [`${jose}jws.JwsAlgorithm`]: Object.fromEntries(['HS256', 'HS384', 'HS512', 'RS256', 'RS384', 'RS512', 'PS256', 'ES256', 'ES384', 'ES512'].map((name) => [name, name])),
  [`${jose}jwe.JweAlgorithm`]: { DIRECT: 'dir' },
  [`${jose}jwe.EncryptionMethod`]: { A128CBC_HS256: 'A128CBC-HS256' },
});
