// What scripts of the second generation find beside callbacks. In AM these objects are Java's.
//
// ended is what the script has decided so far: where to go on, whom to ask, what the session will have.
let ended = {};
let world = {};

// absent says by its name that a part of AM is not there.
const absent = (what) => javaError('java.lang.UnsupportedOperationException', `${what} is not supported by this server`);

const minutesFor = (name, n) => {
  if (!(numberOf(n) >= 1)) throw illegal(`${name}: the number of minutes must be greater than 0`);
  return numberOf(n);
};
// A message with a place for the address: '' is one quote, and what stands between quotes stays.
const withAddress = (pattern, address) => pattern.replace(/''|'([^']*)'?|\{0\}/g, (all, quoted) => (all === "''" ? "'" : quoted === undefined ? address : quoted));
// suspending puts into an end what says that the journey is suspended. Functions of a script run for
// that when it has ended, with what it has set by then.
const suspending = (end, words) => {
  let found;
  return Object.defineProperty(end, 'suspend', { get: () => (found ??= words()), enumerable: true, configurable: true });
};
class Action extends JavaObject {
  goTo(outcome) {
    ended.outcome = String(there(outcome));
    return this;
  }
  putSessionProperty(key, value) { (ended.properties ||= {})[there(key)] = String(there(value)); return this; }
  removeSessionProperty(key) { return this.putSessionProperty(key, ''); }
  withErrorMessage(message) { ended.error = worded(message); return this; }
  withLockoutMessage(message) { ended.lockout = worded(message); return this; }
  withIdentifiedUser(name) { if (worded(name).trim() !== '') ended.user = String(name); return this; }
  withIdentifiedAgent(name) { if (worded(name).trim() !== '') throw absent('an agent as an identity'); return this; }
  withHeader(header) { ended.header = worded(header); return this; }
  withDescription(description) { ended.description = worded(description); return this; }
  withStage(stage) { ended.stage = worded(stage); return this; }
  withMaxSessionTime(minutes) { ended.maxSession = minutesFor('withMaxSessionTime', minutes); return this; }
  withMaxIdleTime(minutes) { ended.maxIdle = minutesFor('withMaxIdleTime', minutes); return this; }
  suspend(message, first = undefined, minutes = undefined) {
    if (minutes !== undefined) ended.minutes = minutesFor('suspend', minutes);
    const text = withAddress(String(there(message)), world.resumeURI);
    const tell = first === undefined || first === null ? () => {} : working(first);
    suspending(ended, () => { tell(world.resumeURI); return text; });
    return this;
  }
}

class Journey extends JavaObject {
  name() { return world.journey.name; }
  identityResource() { return world.journey.resource || 'managed/user'; }
  innerJourney() { return world.journey.inner; }
  mustRun() { return world.journey.mustRun; }
}
class Locales extends JavaObject {
  // A language fits, and so does one without its country. Else the first message counts.
  getLocalizedMessage(messages) {
    const all = entriesOf(isPlain(messages) ? new JavaMap(messages) : messages).map(([name, message]) => [String(name).toLowerCase().replace(/_/g, '-'), message]);
    for (const wanted of (world.locales || []).map((one) => one.toLowerCase().replace(/_/g, '-'))) {
      const [, message] = all.find(([name]) => name === wanted) || all.find(([name]) => name === wanted.replace(/-.*/, '')) || [];
      if (message !== undefined) return message;
    }
    return all.length > 0 ? all[0][1] : null;
  }
}
// Caches are set up in AM itself. As there without any, none exists.
class CacheManager extends JavaObject {
  exists(name) { return false; }
  named(name) { return null; }
}
class EmailService extends JavaObject { send(...mail) { throw absent('emailService.send, other than openidm.action("external/email", "sendTemplate", …),'); } }
class Policy extends JavaObject {
  evaluate(subject, application, resources, environment) { throw absent('policy.evaluate'); }
  evaluateTree(subject, application, resource, environment) { throw absent('policy.evaluateTree'); }
}
const newerBindings = {
  action: new (javaClass('org.forgerock.openam.auth.nodes.script.ActionWrapper', Action))(),
  journey: new (javaClass('org.forgerock.openam.auth.nodes.script.ScriptedTreeWrapper', Journey))(),
  locales: new (javaClass('org.forgerock.openam.auth.nodes.script.ScriptedLocalizedMessageImpl', Locales))(),
  cacheManager: new (javaClass('org.forgerock.openam.scripting.cache.service.CacheManagerScriptFacade', CacheManager))(),
  emailService: new (javaClass('org.forgerock.openam.scripting.bindings.EmailService', EmailService))(),
  policy: new (javaClass('org.forgerock.openam.scripting.bindings.PolicyScriptWrapper', Policy))(),
  oauthApplication: null, samlApplication: null,
};
binders.push((one) => {
  world = one;
  ended = one.set;
  return older ? {} : { ...newerBindings, utils };
});
