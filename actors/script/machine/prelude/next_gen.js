// Bindings of next-generation scripts (evaluator version 2.0), such as action, journey and locales.
//
// pendingAction collects the script's result so far: the outcome, callbacks and session properties.
let pendingAction = {};
let world = {};

// unsupportedError returns the exception for an AM feature that Sojourn does not implement.
const unsupportedError = (what) => javaError('java.lang.UnsupportedOperationException', `${what} is not supported by this server`);

const requireMinutes = (name, n) => {
  if (!(requireNumber(n) >= 1)) throw illegalArgument(`${name}: the number of minutes must be greater than 0`);
  return requireNumber(n);
};
// insertResumeURI replaces {0} in a MessageFormat pattern. Two single quotes produce one, and quoted text is
// literal.
const insertResumeURI = (pattern, uri) => pattern.replace(/''|'([^']*)'?|\{0\}/g, (all, quoted) => (all === "''" ? "'" : quoted === undefined ? uri : quoted));
// addLazySuspend gives an action a "suspend" property whose message is computed on first use. The script's
// handler therefore runs after the script has ended, and sees all variables that the script has set.
const addLazySuspend = (action, getMessage) => {
  let found;
  return Object.defineProperty(action, 'suspend', { get: () => (found ??= getMessage()), enumerable: true, configurable: true });
};
class Action extends JavaObject {
  goTo(outcome) {
    pendingAction.outcome = String(requireNonNull(outcome));
    return this;
  }
  putSessionProperty(key, value) { (pendingAction.properties ||= {})[requireNonNull(key)] = String(requireNonNull(value)); return this; }
  removeSessionProperty(key) { return this.putSessionProperty(key, ''); }
  withErrorMessage(message) { pendingAction.error = stringOrEmpty(message); return this; }
  withLockoutMessage(message) { pendingAction.lockout = stringOrEmpty(message); return this; }
  withIdentifiedUser(name) { if (stringOrEmpty(name).trim() !== '') pendingAction.user = String(name); return this; }
  withIdentifiedAgent(name) { if (stringOrEmpty(name).trim() !== '') throw unsupportedError('an agent as an identity'); return this; }
  withHeader(header) { pendingAction.header = stringOrEmpty(header); return this; }
  withDescription(description) { pendingAction.description = stringOrEmpty(description); return this; }
  withStage(stage) { pendingAction.stage = stringOrEmpty(stage); return this; }
  withMaxSessionTime(minutes) { pendingAction.maxSession = requireMinutes('withMaxSessionTime', minutes); return this; }
  withMaxIdleTime(minutes) { pendingAction.maxIdle = requireMinutes('withMaxIdleTime', minutes); return this; }
  suspend(message, first = undefined, minutes = undefined) {
    if (minutes !== undefined) pendingAction.minutes = requireMinutes('suspend', minutes);
    const text = insertResumeURI(String(requireNonNull(message)), world.resumeURI);
    const notify = first === undefined || first === null ? () => {} : adaptFunction(first);
    addLazySuspend(pendingAction, () => { notify(world.resumeURI); return text; });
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
  // Match each preferred locale exactly, then by language only. Fall back to the first message.
  getLocalizedMessage(messages) {
    const all = entriesOf(isPlain(messages) ? new JavaMap(messages) : messages).map(([name, message]) => [String(name).toLowerCase().replace(/_/g, '-'), message]);
    for (const wanted of (world.locales || []).map((item) => item.toLowerCase().replace(/_/g, '-'))) {
      const [, message] = all.find(([name]) => name === wanted) || all.find(([name]) => name === wanted.replace(/-.*/, '')) || [];
      if (message !== undefined) return message;
    }
    return all.length > 0 ? all[0][1] : null;
  }
}
// CacheManager behaves like an AM server with no script caches configured.
class CacheManager extends JavaObject {
  exists(name) { return false; }
  named(name) { return null; }
}
class EmailService extends JavaObject { send(...mail) { throw unsupportedError('emailService.send, other than openidm.action("external/email", "sendTemplate", …),'); } }
class Policy extends JavaObject {
  evaluate(subject, application, resources, environment) { throw unsupportedError('policy.evaluate'); }
  evaluateTree(subject, application, resource, environment) { throw unsupportedError('policy.evaluateTree'); }
}
const nextGenBindings = {
  action: new (javaClass('org.forgerock.openam.auth.nodes.script.ActionWrapper', Action))(),
  journey: new (javaClass('org.forgerock.openam.auth.nodes.script.ScriptedTreeWrapper', Journey))(),
  locales: new (javaClass('org.forgerock.openam.auth.nodes.script.ScriptedLocalizedMessageImpl', Locales))(),
  cacheManager: new (javaClass('org.forgerock.openam.scripting.cache.service.CacheManagerScriptFacade', CacheManager))(),
  emailService: new (javaClass('org.forgerock.openam.scripting.bindings.EmailService', EmailService))(),
  policy: new (javaClass('org.forgerock.openam.scripting.bindings.PolicyScriptWrapper', Policy))(),
  oauthApplication: null, samlApplication: null,
};
binders.push((item) => {
  world = item;
  pendingAction = item.set;
  return isLegacy ? {} : { ...nextGenBindings, utils };
});
