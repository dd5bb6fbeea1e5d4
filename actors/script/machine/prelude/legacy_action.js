// The Action class of legacy scripts (evaluator version 1.0). A script builds an Action to return its
// result.
const toMinutes = (length) => (length !== null && typeof length === 'object' && typeof length.toMinutes === 'function' ? Number(length.toMinutes()) : Number(length));
class ActionBuilder extends JavaObject {
  #end;
  constructor(action) { super(); this.#end = action; }
  #with(action) { Object.assign(this.#end, action); return this; }
  #property(key, value) {
    return this.#with({ properties: { ...this.#end.properties, [requireNonNull(key)]: String(requireNonNull(value)) } });
  }
  build() { return { built: this.#end }; }
  withHeader(header) { return this.#with({ header: stringOrEmpty(header) }); }
  withDescription(description) { return this.#with({ description: stringOrEmpty(description) }); }
  withStage(stage) { return this.#with({ stage: stringOrEmpty(stage) }); }
  withErrorMessage(message) { return this.#with({ error: stringOrEmpty(message) }); }
  withLockoutMessage(message) { return this.#with({ lockout: stringOrEmpty(message) }); }
  replaceSharedState(state) { world.shared = toPlain(requireNonNull(state)); return this; }
  replaceTransientState(state) { world.transient = toPlain(requireNonNull(state)); return this; }
  putSessionProperty(key, value) { return this.#property(key, value); }
  removeSessionProperty(key) { return this.#property(key, ''); }
  withUniversalId(id) { return stringOrEmpty(id) === '' ? this : this.#with({ universalId: String(id) }); }
  withIdentifiedIdentity(name, type = 'user') {
    if (!/user/i.test(stringValueOf(type))) throw unsupportedError(`${stringValueOf(type)} as an identity`);
    return this.#with({ user: String(name) });
  }
  withMaxSessionTime(length) { return this.#with({ maxSession: toMinutes(length) }); }
  withMaxIdleTime(length) { return this.#with({ maxIdle: toMinutes(length) }); }
  addSessionHook(hook, ...more) { throw unsupportedError('Action.addSessionHook'); }
  addNodeType(type) { return this; } // ignored: the audit log gets the node type from the journey
}
const legacyActionName = 'org.forgerock.openam.auth.node.api.Action';
class LegacyAction extends JavaObject {
  static goTo(outcome) {
    return new ActionBuilder({ outcome: String(requireNonNull(outcome)) });
  }
  static send(...callbacks) {
    const all = flattenVarargs(callbacks);
    if (all.length === 0) throw illegalArgument('At least one callback is needed');
    return new ActionBuilder({ callbacks: all.map(callbackToWire) });
  }
  static suspend(handler, length = 0) {
    const call = adaptFunction(handler);
    return new ActionBuilder(addLazySuspend({ minutes: toMinutes(length) || 0 }, () => {
      const message = call(world.resumeURI);
      return message instanceof Callback ? callbackState.get(message).message : String(message);
    }));
  }
}
javaClass(`${legacyActionName}$ActionBuilder`, ActionBuilder);
javaClass(legacyActionName, LegacyAction);
classes['com.sun.identity.idm.IdType'] = { USER: 'user', AGENT: 'agent' };
