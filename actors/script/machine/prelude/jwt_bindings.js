// The jwtAssertion and jwtValidator bindings of next-generation scripts. claimNames maps AM's option names
// to JWT claims.
const claimNames = { issuer: 'iss', subject: 'sub', audience: 'aud', type: 'typ', expirationTime: 'exp', issuedAt: 'iat', notBefore: 'nbf', jwtId: 'jti' };
const optionNamesByClaim = Object.fromEntries(Object.entries(claimNames).map(([name, claim]) => [claim, name]));
const logJwtError = (operation, reason) => { callHost('log', 'error', `${operation}: ${reason}`); return null; };
const parseJwtOptions = (operation, data) => {
  if (data === null || typeof data !== 'object') throw illegalArgument(`${operation} needs an object`);
  const all = { ...(data instanceof JavaMap ? data.toJSON() : data) };
  for (const name of Object.keys(all)) if (all[name] === null || all[name] === '') delete all[name]; else all[name] = toPlain(all[name]);
  return all;
};
const jwtTypes = ['SIGNED', 'SIGNED_THEN_ENCRYPTED', 'ENCRYPTED_THEN_SIGNED'];
const requireJwtType = ({ jwtType }) => {
  if (!jwtTypes.includes(jwtType)) throw illegalArgument(`No enum constant of jwtType: ${jwtType}`);
  return jwtType;
};
// parseKey accepts a key as a byte array, as base64, or as a JWK (an object or its JSON).
const parseKey = (key, name) => {
  if (key === undefined) throw illegalArgument(`${name} is missing: set it to the base64-encoded key`);
  if (isArray(key)) return bytesOf(key);
  if (typeof key === 'object') return key;
  return /^\s*\{/.test(key) ? parseJSON(key) : callHost('unbase64', false, String(key));
};

class Assertion extends JavaObject {
  generateJwt(data) {
    const operation = 'jwtAssertion.generateJwt';
    const o = parseJwtOptions(operation, data);
    if (o.jwtType === undefined || o.jwsAlgorithm === undefined) return logJwtError(operation, 'The jwtType and jwsAlgorithm cannot be null or empty');
    const wrap = requireJwtType(o);
    const alone = o.issuer === undefined && o.stableId === undefined && o.subject === undefined;
    const { issuer = alone ? o.accountId : undefined, subject = alone ? o.accountId : undefined, stableId = issuer } = o;
    if (stableId === undefined) return logJwtError(operation, 'The stableId and issuer cannot be null or empty');
    if (!['HS256', 'RS256'].includes(o.jwsAlgorithm)) return logJwtError(operation, `The JwsAlgorithm is not supported: ${o.jwsAlgorithm}`);
    if (o.jwsAlgorithm === 'RS256' && wrap !== 'SIGNED') return logJwtError(operation, `The jwtType ${wrap} is not supported for algorithm: RS256`);
    const at = Math.floor(clock / 1000);
    const claims = { iss: issuer, sub: subject, aud: o.audience, typ: o.type, iat: at, exp: at + 60 * Math.trunc(o.validityMinutes ?? 0), jti: o.jwtId ?? callHost('uuid'), ...o.claims };
    const key = o.jwsAlgorithm === 'RS256' ? parseKey(o.privateKey, 'privateKey') : parseKey(o.signingKey, 'signingKey');
    const sign = (payload) => callHost('sign', o.jwsAlgorithm, key, payload, {});
    const encrypt = (payload) => callHost('encrypt', parseKey(o.encryptionKey, 'encryptionKey'), payload, {});
    const payload = JSON.stringify(claims);
    return wrap === 'SIGNED' ? sign(payload) : wrap === 'SIGNED_THEN_ENCRYPTED' ? encrypt(sign(payload)) : sign(encrypt(payload));
  }
}
class Validator extends JavaObject {
  validateJwtClaims(data) {
    const operation = 'jwtValidator.validateJwtClaims';
    const o = parseJwtOptions(operation, data);
    if (o.jwtType === undefined || o.jwt === undefined) return logJwtError(operation, 'The jwtType and jwt cannot be null or empty');
    const wrap = requireJwtType(o);
    const { issuer = o.stableId === undefined ? o.accountId : undefined, stableId = issuer } = o;
    if (stableId === undefined) return logJwtError(operation, 'The stableId and issuer cannot be null or empty');
    const jwt = new Jwt(String(o.jwt));
    if (wrap !== 'SIGNED') jwt.decrypt(parseKey(o.encryptionKey, 'encryptionKey'));
    if (!hasValidSignature(jwt, o)) return logJwtError(operation, 'The JWT does not have a valid signature');

    const set = jwt.getClaimsSet();
    const { claims } = set;
    const skew = Number(o.clockSkew ?? 0);
    const at = clock / 1000;
    for (const [name, expected] of Object.entries({ issuer, subject: o.subject, audience: o.audience, type: o.type })) {
      if (expected !== undefined && ![].concat(claims[claimNames[name]]).includes(expected)) return logJwtError(operation, `${name} in JWT Claims [${claims[claimNames[name]]}] doesn't match expected ${name} [${expected}]`);
    }
    if (claims.iat > at + skew) return logJwtError(operation, 'JWT Claims issued in the future');
    if (claims.exp < at - skew) return logJwtError(operation, 'JWT Claims expired');
    const found = mapOf(Object.fromEntries(Object.entries(claims).map(([claim, value]) => [optionNamesByClaim[claim] || claim, value])), { order: 'hash' });
    for (const claim of ['aud', ...timeClaims]) if (set.isDefined(claim)) found.put(optionNamesByClaim[claim], set.getClaim(claim));
    return found;
  }
}
// hasValidSignature verifies a JWT. It accepts the key in the same forms as generateJwt, and also as the
// bytes of the base64 string.
const hasValidSignature = (jwt, { signingKey, verificationKey }) => {
  if (signingKey !== undefined || !isArray(verificationKey)) return jwt.verify(parseKey(signingKey ?? verificationKey, 'signingKey'));
  const key = bytesOf(verificationKey);
  const word = callHost('text', key);
  return jwt.verify(key) || /^[\w+/-]+=*$/.test(word) && jwt.verify(callHost('unbase64', false, word));
};
const jwtBindings = {
  jwtAssertion: new (javaClass('org.forgerock.openam.auth.nodes.script.JwtAssertionScriptWrapper', Assertion))(),
  jwtValidator: new (javaClass('org.forgerock.openam.auth.nodes.script.JwtValidatorScriptWrapper', Validator))(),
};
binders.push(() => (isLegacy ? {} : jwtBindings));
