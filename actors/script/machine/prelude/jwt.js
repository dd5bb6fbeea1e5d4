// AM's builder and parser classes for JWTs (org.forgerock.json.jose).
//
// unwrapKey returns the key material, as bytes or a JWK, from any of AM's key wrappers.
const unwrapKey = (key) => {
  if (key instanceof Secret) return key.of.key;
  if (key !== null && typeof key === 'object' && typeof key.getEncoded === 'function') return bytesOf(key.getEncoded());
  if (isArray(key)) return bytesOf(key);
  if (key === null || typeof key !== 'object') throw illegalArgument('a key is required, such as new javax.crypto.spec.SecretKeySpec(bytes, "Hmac")');
  return toPlain(key);
};
class Secret extends JavaObject {
  constructor(key = undefined) { super(); Object.defineProperty(this, 'of', { value: { key: key === undefined ? null : unwrapKey(key) } }); }
}
class SecretBuilder extends Secret {
  secretKey(key) { this.of.key = unwrapKey(key); return this; }
  publicKey(key) { return this.secretKey(key); }
  stableId(id) { return this; } // the key ID and expiry are ignored, because there is only one key
  expiresIn(amount, unit, clock) { return this; }
  expiresAt(instant) { return this; }
  build(purpose = null) { return new Secret(this); }
}
class RsaJWK extends JavaObject {
  static parse(key) {
    const found = typeof key === 'string' ? parseJSON(key) : toPlain(key);
    const created = new RsaJWK();
    Object.defineProperty(created, 'key', { value: found });
    return created;
  }
  toRSAPrivateKey() { return new Secret(this.key); }
  toRSAPublicKey() { const { kty, n, e, kid } = this.key; return new Secret({ kty, n, e, kid }); }
  getKeyId() { return this.key.kid ?? null; }
}

// timeClaims are Unix seconds in a JWT, but Date objects for scripts.
const timeClaims = ['exp', 'iat', 'nbf'];
const toClaimValue = (name, value) => {
  const plain = toPlain(value);
  if (plain === null || typeof plain !== 'object' || isArray(plain) || isPlain(plain)) return plain;
  return timeClaims.includes(name) ? Math.floor(Number(plain.getTime()) / 1000) : String(plain);
};
class ClaimsSet extends JavaObject {
  constructor(claims = {}) { super(); Object.defineProperty(this, 'claims', { value: { ...toPlain(claims) } }); }
  getClaim(name, kind = null) {
    const value = this.claims[name];
    if (value === undefined) return null;
    return timeClaims.includes(name) ? new JavaDate(value * 1000) : toJava(name === 'aud' ? [].concat(value) : value);
  }
  get(name) { return new JsonValue(toJava(this.claims[name] ?? null)); }
  isDefined(name) { return Object.hasOwn(this.claims, name); }
  keys() { return setOf(Object.keys(this.claims)); }
  setClaim(name, value) { this.claims[name] = toClaimValue(name, value); return this; }
  setClaims(all) { for (const [name, value] of entriesOf(new JavaMap(all))) this.setClaim(String(name), fromScript(value)); return this; }
  addAudience(item) { this.claims.aud = this.claims.aud === undefined ? String(item) : [].concat(this.claims.aud, String(item)); return this; }
  toJsonValue() { return new JsonValue(toJava(this.claims)); }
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

class SigningHandler extends Secret {}
// JwtBuilder wraps the claims in one layer for each signature or encryption, innermost first.
class JwtBuilder extends JavaObject {
  #layers;
  #claims = new ClaimsSet();
  constructor(layer) { super(); this.#layers = [{ headers: {}, ...layer }]; }
  get #last() { return this.#layers[this.#layers.length - 1]; }
  headers() { return this; }
  header(name, value) { this.#last.headers[name] = toPlain(value); return this; }
  headerIfNotNull(name, value) { return value === null ? this : this.header(name, value); }
  alg(algorithm) { return this.header('alg', stringValueOf(algorithm)); }
  enc(algorithm) {
    if (stringValueOf(algorithm) !== 'A128CBC-HS256') throw unsupportedError(`the encryption ${stringValueOf(algorithm)}`);
    return this;
  }
  kid(id) { return this.header('kid', id); }
  cty(type) { return this.header('cty', type); }
  typ(type) { return this.header('typ', stringValueOf(type)); }
  zip(algorithm) { if (!/^NONE$/i.test(stringValueOf(algorithm))) throw unsupportedError('a compressed JWT'); return this; }
  done() { return this; }
  claims(all) { this.#claims = all; return this; }
  encrypt(key) { this.#layers.push({ encrypts: true, key: unwrapKey(key), headers: {} }); return this; }
  signedWith(handler, algorithm = null) { this.#layers.push({ key: unwrapKey(handler), headers: {} }); return algorithm === null ? this : this.alg(algorithm); }
  sign(handler, algorithm = null) { return this.signedWith(handler, algorithm); }
  asJwt() { return new Jwt(this.build()); }
  build() {
    return this.#layers.reduce((inside, { encrypts, key, headers }) => {
      const { alg = 'HS256', ...others } = headers;
      return encrypts ? callHost('encrypt', key, inside, others) : callHost('sign', alg, key, inside, others);
    }, String(this.#claims));
  }
}
class JwtBuilderFactory extends JavaObject {
  claims() { return new ClaimsBuilder(); }
  jws(handler) { return new JwtBuilder({ key: unwrapKey(handler) }); }
  jwe(key) { return new JwtBuilder({ encrypts: true, key: unwrapKey(key) }); }
  reconstruct(jwt, kind = null) { return new Jwt(stringValueOf(jwt)); }
}

const decodeJwtPart = (jwt, i) => {
  try {
    return callHost('text', callHost('unbase64', true, jwt.split('.')[i]));
  } catch {
    throw javaError('org.forgerock.json.jose.exceptions.InvalidJwtException', 'not right number of dots, or no base64url between them');
  }
};
class JwtHeader extends JavaObject {
  constructor(all) { super(); Object.defineProperty(this, 'all', { value: all }); }
  getAlgorithm() { return this.all.alg ?? null; }
  getKeyId() { return this.all.kid ?? null; }
  getContentType() { return this.all.cty ?? null; }
  getParameter(name) { return toJava(this.all[name] ?? null); }
  getParameters() { return toJava(this.all); }
}
// Jwt parses a possibly nested JWT from the outside in. Parsing stops at an encrypted layer until decrypt is
// called.
class Jwt extends JavaObject {
  #jwt; // the original compact serialization
  #signed = null; // the signed layer (JWS)
  #encrypted = null; // the layer that is not yet decrypted (JWE)
  #claims = null;
  constructor(jwt) { super(); this.#jwt = jwt; this.#open(jwt); }
  #open(part) {
    if (part.startsWith('{')) this.#claims = new ClaimsSet(parseJSON(part));
    else if (part.split('.').length === 5) this.#encrypted = part;
    else {
      if (part.split('.').length !== 3) throw javaError('org.forgerock.json.jose.exceptions.InvalidJwtException', 'not right number of dots');
      this.#signed = part;
      this.#open(decodeJwtPart(part, 1));
    }
  }
  getHeader() { return new JwtHeader(parseJSON(decodeJwtPart(this.#signed || this.#jwt, 0))); }
  getClaimsSet() { return this.#claims; }
  getSignedJwt() { return this; }
  decrypt(key) {
    if (this.#encrypted === null) return this;
    const inside = callHost('decrypt', this.#encrypted, unwrapKey(key));
    if (inside === null) throw javaError('org.forgerock.json.jose.exceptions.JweDecryptionException', 'Decryption failed');
    this.#encrypted = null;
    this.#open(inside);
    return this;
  }
  verify(handler) { return this.#signed !== null && callHost('verify', this.#signed, unwrapKey(handler)) !== null; }
  build() { return this.#jwt; }
  toString() { return this.#jwt; }
}

const josePackage = 'org.forgerock.json.jose.';
const secretsPackage = 'org.forgerock.secrets.';
for (const [C, names] of [
  [SecretBuilder, [`${secretsPackage}SecretBuilder`]],
  [Secret, ['SigningKey', 'VerificationKey', 'DataEncryptionKey', 'DataDecryptionKey', 'KeyEncryptionKey', 'KeyDecryptionKey'].map((name) => `${secretsPackage}keys.${name}`)],
  [SigningHandler, ['Hmac', 'RSA', 'ECDSA'].flatMap((name) => ['', 'Secret'].map((by) => `${josePackage}jws.handlers.${by}${name}SigningHandler`))],
  [RsaJWK, [`${josePackage}jwk.RsaJWK`]],
  [JwtBuilderFactory, [`${josePackage}builders.JwtBuilderFactory`]],
  [JwtBuilder, [`${josePackage}builders.JwtBuilder`]],
  [ClaimsBuilder, [`${josePackage}builders.JwtClaimsSetBuilder`]],
  [ClaimsSet, [`${josePackage}jwt.JwtClaimsSet`]],
  [JwtHeader, [`${josePackage}jwt.JwtHeader`, `${josePackage}jws.JwsHeader`, `${josePackage}jwe.JweHeader`]],
  [Jwt, [`${josePackage}jws.SignedJwt`, `${josePackage}jws.EncryptedThenSignedJwt`, `${josePackage}jwe.SignedThenEncryptedJwt`]],
]) for (const name of names) javaClass(name, C);
Object.assign(classes, {
  [`${josePackage}jws.JwsAlgorithm`]: Object.fromEntries(['HS256', 'HS384', 'HS512', 'RS256', 'RS384', 'RS512', 'PS256', 'ES256', 'ES384', 'ES512'].map((name) => [name, name])),
  [`${josePackage}jwe.JweAlgorithm`]: { DIRECT: 'dir' },
  [`${josePackage}jwe.EncryptionMethod`]: { A128CBC_HS256: 'A128CBC-HS256' },
});
