// Signed tokens of the second generation, by the names that AM gives to their parts.
const claimNames = { issuer: 'iss', subject: 'sub', audience: 'aud', type: 'typ', expirationTime: 'exp', issuedAt: 'iat', notBefore: 'nbf', jwtId: 'jti' };
const namesOfClaims = Object.fromEntries(Object.entries(claimNames).map(([name, claim]) => [claim, name]));
const complaint = (about, why) => { ask('log', 'error', `${about}: ${why}`); return null; };
const dataOf = (about, data) => {
  if (data === null || typeof data !== 'object') throw illegal(`${about} needs an object`);
  const all = { ...(data instanceof JavaMap ? data.toJSON() : data) };
  for (const name of Object.keys(all)) if (all[name] === null || all[name] === '') delete all[name]; else all[name] = raw(all[name]);
  return all;
};
const wraps = ['SIGNED', 'SIGNED_THEN_ENCRYPTED', 'ENCRYPTED_THEN_SIGNED'];
const wrapOf = ({ jwtType }) => {
  if (!wraps.includes(jwtType)) throw illegal(`No enum constant of jwtType: ${jwtType}`);
  return jwtType;
};
// A key is the base64 of its bytes, or a JWK: an object, or its text.
const secretFrom = (key, name) => {
  if (key === undefined) throw illegal(`${name} is missing: set it to the base64-encoded key`);
  if (isArray(key)) return bytesOf(key);
  if (typeof key === 'object') return key;
  return /^\s*\{/.test(key) ? parsed(key) : ask('unbase64', false, String(key));
};

class Assertion extends JavaObject {
  generateJwt(data) {
    const about = 'jwtAssertion.generateJwt';
    const o = dataOf(about, data);
    if (o.jwtType === undefined || o.jwsAlgorithm === undefined) return complaint(about, 'The jwtType and jwsAlgorithm cannot be null or empty');
    const wrap = wrapOf(o);
    const alone = o.issuer === undefined && o.stableId === undefined && o.subject === undefined;
    const { issuer = alone ? o.accountId : undefined, subject = alone ? o.accountId : undefined, stableId = issuer } = o;
    if (stableId === undefined) return complaint(about, 'The stableId and issuer cannot be null or empty');
    if (!['HS256', 'RS256'].includes(o.jwsAlgorithm)) return complaint(about, `The JwsAlgorithm is not supported: ${o.jwsAlgorithm}`);
    if (o.jwsAlgorithm === 'RS256' && wrap !== 'SIGNED') return complaint(about, `The jwtType ${wrap} is not supported for algorithm: RS256`);
    const at = Math.floor(clock / 1000);
    const claims = { iss: issuer, sub: subject, aud: o.audience, typ: o.type, iat: at, exp: at + 60 * Math.trunc(o.validityMinutes ?? 0), jti: o.jwtId ?? ask('uuid'), ...o.claims };
    const key = o.jwsAlgorithm === 'RS256' ? secretFrom(o.privateKey, 'privateKey') : secretFrom(o.signingKey, 'signingKey');
    const sign = (inside) => ask('sign', o.jwsAlgorithm, key, inside, {});
    const encrypt = (inside) => ask('encrypt', secretFrom(o.encryptionKey, 'encryptionKey'), inside, {});
    const inside = JSON.stringify(claims);
    return wrap === 'SIGNED' ? sign(inside) : wrap === 'SIGNED_THEN_ENCRYPTED' ? encrypt(sign(inside)) : sign(encrypt(inside));
  }
}
class Validator extends JavaObject {
  validateJwtClaims(data) {
    const about = 'jwtValidator.validateJwtClaims';
    const o = dataOf(about, data);
    if (o.jwtType === undefined || o.jwt === undefined) return complaint(about, 'The jwtType and jwt cannot be null or empty');
    const wrap = wrapOf(o);
    const { issuer = o.stableId === undefined ? o.accountId : undefined, stableId = issuer } = o;
    if (stableId === undefined) return complaint(about, 'The stableId and issuer cannot be null or empty');
    const jwt = new Jwt(String(o.jwt));
    if (wrap !== 'SIGNED') jwt.decrypt(secretFrom(o.encryptionKey, 'encryptionKey'));
    if (!signedBy(jwt, o)) return complaint(about, 'The JWT does not have a valid signature');

    const set = jwt.getClaimsSet();
    const { claims } = set;
    const skew = Number(o.clockSkew ?? 0);
    const at = clock / 1000;
    for (const [name, expected] of Object.entries({ issuer, subject: o.subject, audience: o.audience, type: o.type })) {
      if (expected !== undefined && ![].concat(claims[claimNames[name]]).includes(expected)) return complaint(about, `${name} in JWT Claims [${claims[claimNames[name]]}] doesn't match expected ${name} [${expected}]`);
    }
    if (claims.iat > at + skew) return complaint(about, 'JWT Claims issued in the future');
    if (claims.exp < at - skew) return complaint(about, 'JWT Claims expired');
    const found = mapOf(Object.fromEntries(Object.entries(claims).map(([claim, value]) => [namesOfClaims[claim] || claim, value])), { order: 'hash' });
    for (const claim of ['aud', ...dated]) if (set.isDefined(claim)) found.put(namesOfClaims[claim], set.getClaim(claim));
    return found;
  }
}
// signedBy takes the key as generateJwt does, and as the bytes of that text.
const signedBy = (jwt, { signingKey, verificationKey }) => {
  if (signingKey !== undefined || !isArray(verificationKey)) return jwt.verify(secretFrom(signingKey ?? verificationKey, 'signingKey'));
  const key = bytesOf(verificationKey);
  const word = ask('text', key);
  return jwt.verify(key) || /^[\w+/-]+=*$/.test(word) && jwt.verify(ask('unbase64', false, word));
};
const tokens = {
  jwtAssertion: new (javaClass('org.forgerock.openam.auth.nodes.script.JwtAssertionScriptWrapper', Assertion))(),
  jwtValidator: new (javaClass('org.forgerock.openam.auth.nodes.script.JwtValidatorScriptWrapper', Validator))(),
};
binders.push(() => (older ? {} : tokens));
