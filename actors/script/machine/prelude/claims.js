// Bindings for OIDC claims scripts, which compute the claims that an application receives about a user.
class Claim extends JavaObject {
  #name;
  #values;
  constructor(name, values = []) { super(); this.#name = String(name); this.#values = iterableToArray(values); }
  getName() { return this.#name; }
  getNameWithLocale() { return this.#name; }
  getValues() { return setOf(this.#values); }
  getLocale() { return null; }
  isEssential() { return false; }
  toString() { return `${this.#name} -> {values: [${this.#values.join(', ')}], essential: false}`; }
}
javaClass('org.forgerock.openidconnect.Claim', Claim);

class UserInfoClaims extends JavaObject {
  #values;
  #scopes;
  constructor(values, scopes) { super(); this.#values = values; this.#scopes = scopes; }
  getValues() { return this.#values; }
  getCompositeScopes() { return this.#scopes; }
}
javaClass('org.forgerock.oauth2.core.UserInfoClaims', UserInfoClaims);
exceptionClass('org.forgerock.oauth2.core.exceptions.InvalidRequestException', 'java.lang.Exception');

// groupsOf returns the groups in a user's membership attributes: plain names, or DNs for an LDAP directory.
const groupsOf = (name) => [...new Set(['isMemberOf', 'memberOf'].flatMap((attribute) => identities.values(name, attribute)))];
class Group extends JavaObject {
  #id;
  constructor(id) { super(); this.#id = id; }
  getName() { return /^\w+=((?:\\.|[^,\\])+),/.exec(this.#id)?.[1].replace(/\\(.)/g, '$1') ?? this.#id; }
  getUniversalId() { return this.#id; }
  toString() { return this.#id; }
  getAttribute(attribute) { return setOf(/^(cn|name)$/i.test(attribute) ? [this.getName()] : []); }
}
class AMIdentity extends LegacyIdentity {
  #name;
  constructor(name) { super(name); this.#name = name; }
  isExists() { return this.exists(); }
  getRealm() { return currentRun.realm; }
  getMemberships(type) { return setOf(type === 'group' ? groupsOf(this.#name).map((id) => new Group(id)) : []); }
}
javaClass('com.sun.identity.idm.AMIdentity', AMIdentity);
classes['com.sun.identity.idm.IdType'].GROUP = 'group';

// SSOToken exposes the session's properties but not the session token, which could leak through a claim into
// an application's logs.
class SSOToken extends JavaObject {
  #properties;
  constructor(properties) { super(); this.#properties = properties; }
  getProperty(name) { return this.#properties[name] ?? null; }
  getAuthLevel() { return Number(this.#properties.AuthLevel); }
  getAuthType() { return this.getProperty('AuthType'); }
  getPrincipal() { return { getName: () => this.getProperty('Principal') }; }
}
javaClass('com.iplanet.sso.SSOToken', SSOToken);

// parseClientProperties parses entries of the forms "name=value", "list[0]=value" and "map[key]=value".
const parseClientProperties = (all) => {
  const found = {};
  for (const item of all || []) {
    const [, name, key, value] = /^([^=[]+)(?:\[([^\]]*)\])?=(.*)$/s.exec(item) || [];
    if (name === undefined) continue;
    if (key === undefined) found[name] = value;
    else if (/^\d+$/.test(key)) found[name] = [...(isArray(found[name]) ? found[name] : []), value];
    else found[name] = { ...(isPlain(found[name]) ? found[name] : {}), [key]: value };
  }
  return toJava(found);
};

// AccessToken is the binding of an access token modification script. It only records changes: the server
// decides which of them apply.
class AccessToken extends JavaObject {
  #claims;
  #scopes;
  #changes = new Map();
  constructor(claims, scopes) { super(); this.#claims = new Map(Object.entries(claims)); this.#scopes = scopes; }
  static changesOf(token) { return Object.fromEntries(token.#changes); }
  setField(name, value) { for (const map of [this.#claims, this.#changes]) map.set(String(name), toPlain(value) ?? null); }
  setFields(fields) { for (const [name, value] of Object.entries(toPlain(fields))) this.setField(name, value); }
  removeField(name) { this.setField(name, null); }
  getField(name) { return toJava(this.#claims.get(String(name)) ?? null); }
  getScope() { return this.#scopes; }
  getClientId() { return this.getField('client_id'); }
  getResourceOwnerId() { return this.getField('sub'); }
  getRealm() { return this.getField('realm'); }
  getGrantType() { return this.getField('grant_type'); }
  getAuthGrantId() { return this.getField('authGrantId'); }
  getTokenName() { return this.getField('tokenName'); }
}

const claimsBindings = ({ accessToken, user, told: defaultClaims, scopes: requestedScopes, client, address, headers, parameters }) => {
  const collectionOf = isLegacy ? setOf : listOf;
  return {
    claims: toJava(defaultClaims), scopes: collectionOf(requestedScopes || []), requestedClaims: mapOf({}), claimsLocales: listOf([]), claimLocales: listOf([]),
    identity: isLegacy ? new AMIdentity(user) : new ScriptedIdentity(user),
    ...(accessToken ? { accessToken: new AccessToken(accessToken, collectionOf(requestedScopes || [])) } : {}),
    ...(accessToken && !user ? { identity: null } : {}),
    requestProperties: mapOf({ requestUri: address, realm: currentRun.realm, requestParams: toMultiValueMap(parameters, false), requestHeaders: toMultiValueMap(lowercaseKeys(headers || {}), true) }),
    clientProperties: immutableMap(Object.entries({
      clientId: toJavaString(client.id), allowedGrantTypes: collectionOf(client.grants || []), allowedScopes: collectionOf(client.scopes || []), allowedResponseTypes: collectionOf(['code']),
      redirectUris: listOf(client.redirects || []), customProperties: parseClientProperties(client.properties),
    })),
    ...(isLegacy || currentRun.session ? { session: currentRun.session ? new SSOToken(currentRun.session) : null } : {}),
    ...(isLegacy ? { claimObjects: listOf(Object.entries(defaultClaims).map(([name, value]) => new Claim(name, listOf([value])))), requestedTypedClaims: listOf([]) } : {}),
  };
};

// extractClaims returns the claims in the value of a script's last expression.
const extractClaims = (value) => {
  if (value === undefined) return {};
  if (isLegacy) {
    if (!(value instanceof UserInfoClaims)) throw new Error(`Cannot cast ${javaClassName(value, typeof value)} to org.forgerock.oauth2.core.UserInfoClaims`);
    return toPlain(value.getValues()) || {};
  }
  return Object(toPlain(Object(value).values));
};
