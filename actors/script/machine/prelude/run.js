// What scripts of the next generation leave in the state are JavaScript's numbers.
const stateRule = { ...plainRule, fractions: true };

// begin puts the bindings of a world in their places; end says what came of the script.
globalThis.__begin = (text) => {
  delete globalThis.__begin;
  const world = JSON.parse(text);
  clock = world.now;
  world.set = {};
  const { next } = world;
  here = world;
  older = !next;
  // In AM each journey has a level from the start. It stays out of the state until a script changes it.
  const level = Object.hasOwn(world.shared || {}, 'authLevel');
  if (!level) {
    const { realm, ...others } = world.shared || {};
    world.shared = { ...(realm === undefined ? {} : { realm }), authLevel: 0, ...others };
  }
  for (const scope of ['shared', 'transient', 'secure']) world[scope] = mapOf(world[scope], older ? plainRule : stateRule);
  let bindings = Object.assign({}, ...binders.map((bind) => bind(world)));
  if (world.claims) bindings = Object.assign(Object.fromEntries(Object.entries(bindings).filter(([name]) => general.includes(name))), claimsBindings(world.claims));
  if (world.settings) bindings.properties = bindings.attributes = java(world.settings);
  if (next) bindings.require = requiring(world.libraries, Object.keys(bindings));
  Object.assign(globalThis, bindings);
  here.bound = bindings;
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
      if (typeof raw(audit) !== 'string' && !isPlain(raw(audit))) throw illegal('auditEntryDetail must be a string or a map');
      ask('log', 'info', `audit: ${show(audit)}`);
    }
    if (world.claims) {
      result.claims = claimsIn(value);
      result.outcome = outcome; // nobody but a test of what is there looks at it
    } else if (world.profile) {
      if (!isPlain(raw(value))) throw new Error('Script must end with an object.');
      result.config = raw(value);
    } else if (world.configures) {
      if (!isPlain(raw(config))) throw new Error("Script must set 'config' to an object.");
      result.config = raw(config);
    } else if (set.suspend === undefined && !set.callbacks && set.outcome === undefined) {
      if (typeof outcome !== 'string' && !(outcome instanceof String)) throw new Error("Script must set 'outcome' to a string.");
      result.outcome = String(outcome);
    }
    return JSON.stringify(result, (_, v) => (v instanceof JsonValue ? v.value : v === undefined ? null : v));
  } });
};

const load = globalThis.__load;
delete globalThis.__load;

// A library sees what is common to all scripts, and nothing of the journey.
const common = ['httpClient', 'openidm', 'logger', 'utils', 'secrets', 'realm', 'scriptName', 'cookieName', 'systemEnv', 'JavaImporter', 'java', 'javax', 'org', 'com'];
// general are those and what else a script has that makes claims.
const general = [...common, 'jwtAssertion', 'jwtValidator', 'policy', 'emailService'];
const requiring = (libraries, bound) => {
  const loaded = {};
  const hidden = bound.filter((name) => !common.includes(name));
  return (name) => {
    if (!Object.hasOwn(libraries, name)) throw illegal(`Module "${name}" not found`);
    if (!loaded[name]) {
      const module = loaded[name] = { exports: {} };
      load(name, `(function (${['module', 'exports', ...hidden].join()}) {${libraries[name]}\n})`).call(module.exports, module, module.exports);
    }
    return loaded[name].exports;
  };
};
