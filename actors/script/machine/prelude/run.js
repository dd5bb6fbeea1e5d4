// The entry points that Go calls before and after each script.
//
// Numbers in the node state of next-generation scripts stay JavaScript numbers.
const nextGenStateOptions = { ...defaultMapOptions, fractions: true };

// __begin installs the bindings for a script's inputs, given as JSON. It also defines __end, which returns
// the script's result as JSON.
globalThis.__begin = (text) => {
  delete globalThis.__begin;
  const world = JSON.parse(text);
  clock = world.now;
  world.set = {};
  const { next } = world;
  currentRun = world;
  isLegacy = !next;
  // In AM, shared state always contains authLevel. Add it for the script; __end removes it again if it is
  // still 0.
  const level = Object.hasOwn(world.shared || {}, 'authLevel');
  if (!level) {
    const { realm, ...others } = world.shared || {};
    world.shared = { ...(realm === undefined ? {} : { realm }), authLevel: 0, ...others };
  }
  for (const scope of ['shared', 'transient', 'secure']) world[scope] = mapOf(world[scope], isLegacy ? defaultMapOptions : nextGenStateOptions);
  let bindings = Object.assign({}, ...binders.map((bind) => bind(world)));
  if (world.claims) bindings = Object.assign(Object.fromEntries(Object.entries(bindings).filter(([name]) => claimsScriptBindings.includes(name))), claimsBindings(world.claims));
  if (world.settings) bindings.properties = bindings.attributes = toJava(world.settings);
  if (next) bindings.require = newRequire(world.libraries, Object.keys(bindings));
  Object.assign(globalThis, bindings);
  currentRun.bound = bindings;
  globalThis.outcome = undefined;
  globalThis.auditEntryDetail = null;

  Object.defineProperty(globalThis, '__end', { value: (outcome, action, audit, config, value) => {
    const set = !next && action && action.built ? action.built : world.set;
    const shared = () => {
      const all = JavaMap.prototype.toJSON.call(world.shared);
      if (!level && Number(all.authLevel) === 0) delete all.authLevel;
      return all;
    };
    const result = { ...set, shared: { toJSON: shared }, transient: world.transient, secure: world.secure };
    if (audit !== undefined && audit !== null) {
      if (typeof toPlain(audit) !== 'string' && !isPlain(toPlain(audit))) throw illegalArgument('auditEntryDetail must be a string or a map');
      callHost('log', 'info', `audit: ${formatLogArgument(audit)}`);
    }
    if (world.claims) {
      result.claims = world.claims.accessToken ? AccessToken.changesOf(bindings.accessToken) : extractClaims(value);
      result.outcome = outcome; // only read by the test that lists the available bindings
    } else if (world.profile) {
      if (!isPlain(toPlain(value))) throw new Error('Script must end with an object.');
      result.config = toPlain(value);
    } else if (world.configures) {
      if (!isPlain(toPlain(config))) throw new Error("Script must set 'config' to an object.");
      result.config = toPlain(config);
    } else if (set.suspend === undefined && !set.callbacks && set.outcome === undefined) {
      if (typeof outcome !== 'string' && !(outcome instanceof String)) throw new Error("Script must set 'outcome' to a string.");
      result.outcome = String(outcome);
    }
    return JSON.stringify(result, (_, v) => (v instanceof JsonValue ? v.value : v === undefined ? null : v));
  } });
};

const loadLibrary = globalThis.__load;
delete globalThis.__load;

// libraryBindings are the bindings that a library script can see. They give no access to the journey.
const libraryBindings = ['httpClient', 'openidm', 'logger', 'utils', 'secrets', 'realm', 'scriptName', 'cookieName', 'systemEnv', 'JavaImporter', 'java', 'javax', 'org', 'com'];
// claimsScriptBindings are the general bindings that an OIDC claims script can see.
const claimsScriptBindings = [...libraryBindings, 'jwtAssertion', 'jwtValidator', 'policy', 'emailService'];
const newRequire = (libraries, bindingNames) => {
  const loaded = {};
  const hidden = bindingNames.filter((name) => !libraryBindings.includes(name));
  return (name) => {
    if (!Object.hasOwn(libraries, name)) throw illegalArgument(`Module "${name}" not found`);
    if (!loaded[name]) {
      const module = loaded[name] = { exports: {} };
      loadLibrary(name, `(function (${['module', 'exports', ...hidden].join()}) {${libraries[name]}\n})`).call(module.exports, module, module.exports);
    }
    return loaded[name].exports;
  };
};
