// Bindings that legacy and next-generation scripts share: nodeState, logger, secrets, systemEnv and request
// data.

// toMultiValueMap wraps headers or parameters as a map from names to lists of strings. If fold is set, names
// are case-insensitive.
const caseInsensitiveOptions = { ...defaultMapOptions, folds: true };
const toMultiValueMap = (all, fold) => mapOf(all || {}, fold ? caseInsensitiveOptions : defaultMapOptions);

// newLogger returns a logger with a method for each level, and with checks such as isDebugEnabled.
const newLogger = (levels) => {
  const logger = { getName: () => toJavaString(currentRun.logger) };
  for (const [name, level] of Object.entries(levels)) {
    logger[name] = (line, ...args) => { callHost('log', level, formatLogMessage(line, args)); };
    logger[`${name}Enabled`] = logger[`is${name[0].toUpperCase()}${name.slice(1)}Enabled`] = () => name !== 'trace';
  }
  return logger;
};
const nextGenLogLevels = { trace: 'debug', debug: 'debug', info: 'info', warn: 'warn', error: 'error' };

// stateScopes returns the three scopes of node state in lookup order.
const stateScopes = () => [currentRun.transient, currentRun.secure, currentRun.shared];
const isHiddenInput = (key) => currentRun.inputs !== null && !currentRun.inputs.includes(String(key));
const findScope = (key) => (isHiddenInput(key) ? undefined : stateScopes().find((s) => s.containsKey(key)));
const wrapStateValue = (x) => (isLegacy ? new JsonValue(x) : toScript(x));
const isMap = (x) => isPlain(x) || x instanceof JavaMap;
const mergeState = (into, values) => {
  const all = entriesOf(isPlain(values) ? new JavaMap(values) : values);
  for (const [key, value] of all) if (isMap(value) && key !== 'objectAttributes') throw illegalArgument('State must not contain nested objects unless they are inside registered state containers: objectAttributes');
  for (const [key, value] of all) {
    if (key === 'objectAttributes') {
      const merged = new JavaMap(into.get(key) || {});
      merged.putAll(value);
      into.put(key, merged);
    } else {
      for (const s of stateScopes()) if (s !== into) s.remove(key);
      into.put(key, value);
    }
  }
  return nodeState;
};
const nodeState = {
  get(key) { const s = findScope(key); return s ? wrapStateValue(s.get(key)) : null; },
  getObject(key) {
    const all = isHiddenInput(key) ? [] : stateScopes().filter((s) => s.containsKey(key)).map((s) => s.get(key));
    if (all.length === 0) return null;
    if (!all.every(isMap)) return wrapStateValue(all[0]);
    const merged = new JavaMap();
    for (const item of all.reverse()) merged.putAll(item);
    return wrapStateValue(merged);
  },
  isDefined: (key) => findScope(key) !== undefined,
  keys: () => setOf(stateScopes().flatMap((s) => [...s.keySet()]).filter((key) => !isHiddenInput(key))),
  putShared(key, value) { currentRun.shared.put(key, value); return nodeState; },
  putTransient(key, value) { currentRun.transient.put(key, value); return nodeState; },
  mergeShared: (values) => mergeState(currentRun.shared, values),
  mergeTransient: (values) => mergeState(currentRun.transient, values),
  remove(key) { for (const s of stateScopes()) s.remove(key); return nodeState; },
};
// As in AM, a nodeState call with the wrong number of arguments throws instead of storing an undefined
// value.
for (const [name, f] of Object.entries(nodeState)) {
  nodeState[name] = (...args) => {
    if (args.length !== f.length) throw noSuchMethodError('org.forgerock.openam.auth.node.api.NodeState', name, args);
    return f(...args);
  };
}

// systemEnv.getProperty converts a variable to the type that the script specifies, by name or as a Java
// class.
const propertyResolutionError = () => new InternalError('Property resolution failed');
const propertyParsers = {
  string: (value) => toJavaString(value),
  number: parseJavaDouble,
  integer: (value) => parseJavaInteger(value, 10, -(2 ** 31), 2 ** 31 - 1),
  boolean: (value) => value.toLowerCase() === 'true',
  array: (value) => listOf(value.split(',')),
  object(value) {
    const read = JSON.parse(value);
    if (!isPlain(read)) throw propertyResolutionError();
    return toJava(read);
  },
};
Object.assign(propertyParsers, { list: propertyParsers.array, map: propertyParsers.object });
const propertyParsersByClass = { String: propertyParsers.string, Integer: propertyParsers.integer, Long: (value) => parseJavaInteger(value, 10, -(2 ** 63), 2 ** 63 - 1), Double: parseJavaDouble, Float: parseJavaDouble, Boolean: propertyParsers.boolean, List: propertyParsers.array, Map: propertyParsers.object };
const findPropertyParser = (type) => {
  if (classNames.has(type)) return propertyParsersByClass[classNames.get(type).replace(/.*\./, '')];
  const name = String(type).toLowerCase();
  return Object.hasOwn(propertyParsers, name) ? propertyParsers[name] : undefined;
};
const systemEnv = {
  getProperty(name, other = null, type = 'string') {
    const read = findPropertyParser(type);
    if (read === undefined) throw new InternalError(`Unsupported return type: ${classNames.get(type) || type}`);
    const found = callHost('env', String(name));
    const value = found === null ? other : found;
    if (value === null || typeof value !== 'string' && !(value instanceof JavaStringValue)) return value;
    try {
      return read(String(value));
    } catch {
      throw propertyResolutionError();
    }
  },
};
const lowercaseKeys = (all) => Object.fromEntries(Object.entries(all).map(([name, values]) => [name.toLowerCase(), values]));
// getSecret returns the secret with a label. The value is the same for every purpose, such as signing or
// encryption.
const getSecret = (label) => {
  const secret = callHost('secret', String(label));
  return { getAsUtf8: () => toJavaString(secret), getAsBytes: () => arrayOf('byte', bytesOf(secret)) };
};
const secrets = { getGenericSecret: getSecret, getSigningKey: getSecret, getVerificationKey: getSecret, getEncryptionKey: getSecret, getDecryptionKey: getSecret };
const loggers = { legacy: newLogger({ message: 'debug', warning: 'warn', error: 'error', ...nextGenLogLevels }), nextGen: newLogger(nextGenLogLevels) };
binders.push((world) => {
  const found = {
    nodeState, secrets, logger: isLegacy ? loggers.legacy : loggers.nextGen, systemEnv: systemEnv,
    realm: world.realm, scriptName: world.name, cookieName: world.cookie, resumedFromSuspend: world.resumed,
    requestHeaders: toMultiValueMap(lowercaseKeys(world.headers), true), requestParameters: toMultiValueMap(world.parameters, false),
  };
  if (world.session) found.existingSession = mapOf(world.session);
  if (!isLegacy) return Object.assign(found, { requestCookies: mapOf(world.cookies) });
  // In AM, sharedState and transientState are copies, so removing a key has no effect. Here the removal
  // takes effect, as script authors intend.
  return Object.assign(found, { sharedState: world.shared, transientState: world.transient });
});
