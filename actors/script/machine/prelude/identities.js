// The idRepository binding and device profiles.
//
// identities caches users during one script run, so that each user is fetched from the host only once.
const identities = {
  cache: new Map(),
  lookup(name) {
    if (!this.cache.has(name)) this.cache.set(name, callHost('identity', name));
    return this.cache.get(name);
  },
  change(name, attributes) {
    // Reject an attribute named "password", which would be stored as readable plain text.
    if (Object.keys(attributes).some((item) => /^password$/i.test(item))) throw javaError('com.sun.identity.idm.IdRepoException', "a password is not a script's to change", 403);
    this.cache.set(name, callHost('change', name, attributes));
    return this.cache.get(name);
  },
  values(name, attribute) {
    const user = this.lookup(name);
    const key = user && Object.keys(user.attributes).find((item) => item.toLowerCase() === String(attribute).toLowerCase());
    return key ? [...user.attributes[key]] : [];
  },
};
const requireStringArray = (values) => {
  if (!isArray(values)) throw argumentTypeMismatch;
  return toStrings(values);
};
class ScriptedIdentity extends JavaObject {
  #name;
  #changes = {};
  constructor(name) { super(); this.#name = name; }
  #user(method) {
    const user = identities.lookup(this.#name);
    if (user === null) throw new InternalError(`Cannot invoke "org.forgerock.openam.scripting.api.ScriptedIdentity.${method}" because "this.amIdentity" is null: there is no user ${this.#name}`);
    return user;
  }
  exists() { return identities.lookup(this.#name) !== null; }
  getName() { return this.#user('getName()').name; }
  getUniversalId() { return this.#user('getUniversalId()').universalId; }
  getAttributeValues(attribute) { this.#user('getAttributeValues(String)'); return listOf(identities.values(this.#name, attribute)); }
  setAttribute(attribute, values) {
    this.#user('setAttribute(String, String[])');
    this.#changes[attribute] = requireStringArray(values);
    return this;
  }
  addAttribute(attribute, value) {
    this.#user('addAttribute(String, String)');
    this.#changes[attribute] = [...new Set([...(this.#changes[attribute] || identities.values(this.#name, attribute)), String(value)])];
    return this;
  }
  store() { this.#user('storeAndThrow()'); identities.change(this.#name, this.#changes); this.#changes = {}; }
}
javaClass('org.forgerock.openam.scripting.api.identity.ScriptedIdentityScriptWrapper', ScriptedIdentity);

class IdentityRepository extends JavaObject { getIdentity(name) { return new ScriptedIdentity(stringValueOf(name)); } }
// For legacy scripts, the repository returns null for an unknown user and stores each change immediately.
class LegacyIdentity extends ScriptedIdentity { getAttribute(attribute) { return setOf(this.getAttributeValues(attribute)); } }
class LegacyRepository extends JavaObject {
  getIdentity(name) { return identities.lookup(stringValueOf(name)) === null ? null : new LegacyIdentity(stringValueOf(name)); }
  getAttribute(name, attribute) { return setOf(identities.values(stringValueOf(name), attribute)); }
  setAttribute(name, attribute, values) {
    const wanted = requireStringArray(values);
    const identity = this.getIdentity(name);
    if (identity !== null) identity.setAttribute(attribute, wanted).store();
  }
  addAttribute(name, attribute, value) {
    const identity = this.getIdentity(name);
    if (identity !== null) identity.addAttribute(attribute, value).store();
  }
}
javaClass('org.forgerock.openam.scripting.api.identity.ScriptedIdentity', LegacyIdentity);
const repositories = {
  nextGen: new (javaClass('org.forgerock.openam.scripting.api.identity.ScriptedIdentityRepositoryScriptWrapper', IdentityRepository))(),
  legacy: new (javaClass('org.forgerock.openam.scripting.idrepo.ScriptIdentityRepository', LegacyRepository))(),
};
binders.push(() => ({ idRepository: isLegacy ? repositories.legacy : repositories.nextGen }));

// DeviceProfiles reads and writes a user's device profiles, which are stored as JSON strings. The realm
// argument is ignored: only the script's realm is accessible.
class DeviceProfiles extends JavaObject {
  getDeviceProfiles(name, _realm) { return listOf(identities.values(stringValueOf(name), 'deviceProfiles').map((text) => toJava(JSON.parse(text)))); }
  saveDeviceProfiles(name, _realm, profiles) { identities.change(stringValueOf(name), { deviceProfiles: iterableToArray(profiles).map((item) => JSON.stringify(item instanceof JsonValue ? item.value : item)) }); }
}
class LegacyDeviceProfiles extends DeviceProfiles {
  getDeviceProfiles(name, realm) { return listOf(iterableToArray(super.getDeviceProfiles(name, realm)).map((item) => new JsonValue(item))); }
}
const deviceProfileDAOs = {
  nextGen: new (javaClass('org.forgerock.openam.auth.nodes.script.DeviceProfilesDaoScriptWrapper', DeviceProfiles))(),
  legacy: new (javaClass('org.forgerock.openam.core.rest.devices.profile.DeviceProfilesDao', LegacyDeviceProfiles))(),
};
binders.push((world) => {
  if (!world.device) return {};
  if (!isLegacy) return { deviceProfilesDao: deviceProfileDAOs.nextGen };
  return { deviceProfilesDao: deviceProfileDAOs.legacy, sharedState: new JsonValue(world.shared), transientState: new JsonValue(world.transient) };
});
