// Java's callback classes, their wire format, and how each reads the values that the client submits.
const requireNonEmpty = (value, name) => {
  if (value === null || value === undefined || String(value) === '') throw illegalArgument(`${name} must not be null or empty`);
  return String(value);
};
const requireNonNull = (x) => {
  if (x === null || x === undefined) throw javaError('java.lang.NullPointerException', 'the value must not be null');
  return x;
};
const stringOrEmpty = (value) => (value === null || value === undefined ? '' : String(value));
const requireNumber = (x, kind = 'Integer') => {
  if (x === null || x === undefined || typeof x === 'boolean') throw argumentTypeMismatch;
  if (Number.isNaN(Number(x))) throw new InternalError(`Cannot convert ${stringValueOf(x)} to java.lang.${kind}`);
  return kind === 'Integer' ? Math.trunc(x) : Number(x);
};
const requireMessageType = (kind) => {
  const n = requireNumber(kind);
  if (!(n >= 0 && n <= 2)) throw illegalArgument('Invalid msgType');
  return n;
};
const requireBoolean = (value) => {
  if (typeof value !== 'boolean') throw argumentTypeMismatch;
  return value;
};
const optionalStringArray = (list) => {
  if (list !== null && list !== undefined && !isArray(list)) throw argumentTypeMismatch;
  return toStrings(list);
};
const messageTypes = { INFORMATION: 0, WARNING: 1, ERROR: 2 };

const jdkCallbacks = 'javax.security.auth.callback.';
const spiCallbacks = 'com.sun.identity.authentication.spi.';
const amCallbacks = 'com.sun.identity.authentication.callbacks.';
const forgerockCallbacks = 'org.forgerock.openam.authentication.callbacks.';
const nodeAPI = 'org.forgerock.openam.auth.node.api.';

// callbackState maps each callback object to its fields. Fields that are sent to the client use their wire
// names.
const callbackState = new WeakMap();
class Callback extends JavaObject {}
javaInterface(`${jdkCallbacks}Callback`, (x) => x instanceof Callback);
const specByClass = new Map();
const classByType = {};

// defineCallbackClass creates and registers a callback class from a spec with these properties:
// - make converts the constructor's arguments to the callback's fields.
// - build does the same for callbacksBuilder, if that accepts different arguments.
// - beans lists the getters and setters to generate.
// - toOutput and toInput return the "output" and "input" values of the wire format.
// - applyInput stores the values that the client submitted.
const defineCallbackClass = (name, spec) => {
  const { type = name.replace(/.*\./, ''), make, beans, constants: fixed = {}, methods = {} } = spec;
  const construct = wrapMethod(name, null, make);
  const C = class extends Callback {
    constructor(...args) { super(); callbackState.set(this, construct.apply(spec, args)); }
  };
  for (const bean of beans.split(' ').filter(Boolean)) {
    const [, verb, upper, rest] = /^(get|is|set)(.)(.*)$/.exec(bean);
    const value = upper.toLowerCase() + rest;
    C.prototype[bean] = verb === 'set' ? function set(x) { callbackState.get(this)[value] = x; } : function get() { return toJava(callbackState.get(this)[value]); };
  }
  Object.assign(C.prototype, methods);
  for (const bean of Object.keys(C.prototype)) Object.defineProperty(C.prototype, bean, { enumerable: false });
  specByClass.set(C, { ...spec, type });
  classByType[type] ||= C;
  return defineConstants(javaClass(name, C), fixed);
};
const toPairs = (values) => Object.entries(values);
const encodeCallback = ({ type, toOutput, toInput = () => ({}) }, values) => ({ type, output: toPairs(toOutput(values)), input: toPairs(toInput(values)) });
const callbackToWire = (callback) => {
  if (!(callback instanceof Callback)) throw illegalArgument(`${stringValueOf(callback)} is not a callback`);
  return encodeCallback(specByClass.get(callback.constructor), callbackState.get(callback));
};

// policySpec is the part of the spec that callbacks with validation policies share.
const policySpec = {
  beans: 'getPrompt getPolicies',
  methods: {
    policies() { return toJava(callbackState.get(this).policies); },
    validateOnly() { return callbackState.get(this).validateOnly; },
    setValidateOnly(validateOnly) { callbackState.get(this).validateOnly = Boolean(validateOnly); },
    failedPolicies() { return toJava(callbackState.get(this).failedPolicies); },
    addFailedPolicy(policy) { callbackState.get(this).failedPolicies.push(String(policy)); },
    clearFailedPolicies() { callbackState.get(this).failedPolicies.length = 0; },
  },
};
const attributeInputSpec = (read, readInput = read) => {
  const make = (name, prompt, value, required, policies = [], validateOnly = false) => ({
    name: requireNonEmpty(name, 'name'), prompt: stringOrEmpty(prompt), required: requireBoolean(required), policies: toPlain(policies), failedPolicies: [], validateOnly: requireBoolean(validateOnly), value: read(value),
  });
  return {
    make,
    build(name, prompt, value, required, policies = undefined, validateOnly = undefined, failed = []) {
      if (validateOnly === undefined) return { ...make(name, prompt, value, required), failedPolicies: optionalStringArray(policies) };
      return { ...make(name, prompt, value, required, policies, validateOnly), failedPolicies: optionalStringArray(failed) };
    },
    beans: `${policySpec.beans} getName isRequired getValue setValue`,
    methods: policySpec.methods,
    toOutput: (fields) => fields,
    toInput: ({ value }) => ({ '': value, validateOnly: false }),
    applyInput: (fields, [value, validateOnly]) => { fields.value = readInput(value); fields.validateOnly = Boolean(validateOnly); },
  };
};
const validatedInputSpec = (type, value) => ({
  type,
  beans: policySpec.beans,
  toInput: (fields) => ({ '': fields[value], validateOnly: false }),
  applyInput: (fields, [submitted, validateOnly]) => { fields[value] = stringOrEmpty(submitted); fields.validateOnly = Boolean(validateOnly); },
});

const textOutputSpec = {
  constants: messageTypes,
  make: (messageType, message) => ({ message: requireNonEmpty(message, 'message'), messageType: requireMessageType(messageType) }),
  beans: 'getMessage getMessageType',
  toOutput: ({ message, messageType }) => ({ message, messageType: String(messageType) }),
};
const passwordToChars = (password) => (password === null ? null : arrayOf('char', password.split('').map((char) => char.charCodeAt(0))));
const charsToPassword = (chars) => {
  if (chars !== null && !isArray(chars)) throw illegalArgument('a password is a list of signs: "…".toCharArray()');
  return chars === null ? null : chars.map((char) => (typeof char === 'number' ? String.fromCharCode(char) : String(char))).join('');
};
// confirmationOptions lists the valid options for each option type of a ConfirmationCallback.
const confirmationOptions = { 0: [0, 1], 1: [0, 1, 2], 2: [3, 2] };
const requireOptions = (values, name) => {
  if (values instanceof JavaList) throw argumentTypeMismatch; // the Java signature requires an array, not a List
  const all = optionalStringArray(values);
  if (all.length === 0) throw illegalArgument(`Missing/invalid ${name}`);
  if ([...values].some((item) => item === null || String(item) === '')) throw illegalArgument(`Null/empty ${name} value`);
  return all;
};
const callbackSpecs = {
  [`${jdkCallbacks}TextOutputCallback`]: textOutputSpec,
  [`${nodeAPI}SuspendedTextOutputCallback`]: textOutputSpec,
  [`${amCallbacks}ScriptTextOutputCallback`]: {
    ...textOutputSpec, type: 'TextOutputCallback', constants: {}, make: (message) => ({ message: requireNonEmpty(message, 'message'), messageType: 4 }),
  },
  [`${jdkCallbacks}NameCallback`]: {
    make: (prompt, name = undefined) => ({ prompt: requireNonEmpty(prompt, 'prompt'), defaultName: name === undefined ? null : requireNonEmpty(name, 'the default name'), name: null }),
    beans: 'getPrompt getDefaultName getName setName',
    toOutput: ({ prompt }) => ({ prompt }),
    toInput: ({ name, defaultName }) => ({ '': stringOrEmpty(name ?? defaultName) }),
    applyInput: (fields, [name]) => { fields.name = stringOrEmpty(name); },
  },
  [`${jdkCallbacks}PasswordCallback`]: {
    make: (prompt, echoOn) => ({ prompt: requireNonEmpty(prompt, 'prompt'), echoOn: requireBoolean(echoOn), password: null }),
    beans: 'getPrompt isEchoOn',
    methods: {
      getPassword() { return passwordToChars(callbackState.get(this).password); },
      setPassword(chars) { callbackState.get(this).password = charsToPassword(chars); },
      clearPassword() { const fields = callbackState.get(this); if (fields.password !== null) fields.password = ' '.repeat(fields.password.length); },
    },
    toOutput: ({ prompt }) => ({ prompt }),
    toInput: ({ password }) => ({ '': stringOrEmpty(password) }),
    applyInput: (fields, [password]) => { fields.password = stringOrEmpty(password); },
  },
  [`${jdkCallbacks}TextInputCallback`]: {
    make: (prompt, value = undefined) => ({ prompt: requireNonEmpty(prompt, 'prompt'), defaultText: value === undefined ? null : requireNonEmpty(value, 'the default text'), text: null }),
    beans: 'getPrompt getDefaultText getText setText',
    toOutput: ({ prompt, defaultText }) => ({ prompt, defaultText: stringOrEmpty(defaultText) }),
    toInput: (fields) => ({ '': stringOrEmpty(fields.text) }),
    applyInput: (fields, [value]) => { fields.text = stringOrEmpty(value); },
  },
  [`${jdkCallbacks}ChoiceCallback`]: {
    make(prompt, choices, defaultChoice, multiple) {
      const fields = requireOptions(choices, 'prompt/choices');
      const first = requireNumber(defaultChoice);
      if (!(first >= 0 && first < fields.length)) throw illegalArgument('Missing/invalid prompt/choices');
      return { prompt: requireNonEmpty(prompt, 'prompt'), choices: fields, defaultChoice: first, multiple: requireBoolean(multiple), selected: null };
    },
    build(...args) { const created = this.make(...args); return { ...created, selected: [created.defaultChoice] }; },
    beans: 'getPrompt getDefaultChoice',
    methods: {
      getChoices() { return arrayOf('text', callbackState.get(this).choices); },
      allowMultipleSelections() { return callbackState.get(this).multiple; },
      getSelectedIndexes() { const { selected } = callbackState.get(this); return selected && arrayOf('int', selected); },
      setSelectedIndex(i) { callbackState.get(this).selected = [Math.trunc(i)]; },
      setSelectedIndexes(fields) {
        if (!callbackState.get(this).multiple) throw javaError('java.lang.UnsupportedOperationException', null);
        callbackState.get(this).selected = iterableToArray(fields).map((i) => Math.trunc(i));
      },
    },
    toOutput: ({ prompt, choices, defaultChoice }) => ({ prompt, choices, defaultChoice }),
    toInput: ({ selected }) => ({ '': selected ? selected[0] : 0 }),
    applyInput: (fields, [selected]) => { fields.selected = [].concat(selected).map(Number); },
  },
  [`${jdkCallbacks}ConfirmationCallback`]: {
    constants: { ...messageTypes, UNSPECIFIED_OPTION: -1, YES_NO_OPTION: 0, YES_NO_CANCEL_OPTION: 1, OK_CANCEL_OPTION: 2, YES: 0, NO: 1, CANCEL: 2, OK: 3 },
    make(prompt, messageType, kind, defaultOption = undefined) {
      if (defaultOption === undefined) [prompt, messageType, kind, defaultOption] = [null, prompt, messageType, kind]; else requireNonEmpty(prompt, 'prompt');
      const options = isArray(kind) ? requireOptions(kind, 'options and/or default option') : null;
      const optionType = options ? -1 : requireNumber(kind);
      const possible = options ? options.map((_, i) => i) : confirmationOptions[optionType];
      if (possible === undefined) throw illegalArgument('Invalid optionType');
      if (!possible.includes(requireNumber(defaultOption))) throw illegalArgument(options ? 'Invalid options and/or default option' : 'Invalid default option');
      return { prompt, messageType: requireMessageType(messageType), options, optionType, defaultOption: requireNumber(defaultOption), selectedIndex: 0 };
    },
    beans: 'getPrompt getMessageType getOptionType getDefaultOption getSelectedIndex setSelectedIndex',
    methods: { getOptions() { const { options } = callbackState.get(this); return options && arrayOf('text', options); } },
    toOutput: ({ prompt, messageType, options, optionType, defaultOption }) => ({ prompt: stringOrEmpty(prompt), messageType, options: options || [], optionType, defaultOption }),
    toInput: ({ selectedIndex }) => ({ '': Number(selectedIndex) }),
    applyInput: (fields, [selected]) => { fields.selectedIndex = Number(selected); },
  },
  [`${jdkCallbacks}LanguageCallback`]: {
    make: () => ({ locale: null }),
    build: (language, country) => ({ locale: new Locale(stringOrEmpty(language), stringOrEmpty(country)) }),
    beans: 'getLocale setLocale',
    toOutput: () => ({}),
    toInput: ({ locale }) => (locale ? { Language: locale.getLanguage(), Country: locale.getCountry() } : {}),
    applyInput: (fields, [language, country]) => { fields.locale = language === undefined ? null : new Locale(stringOrEmpty(language), stringOrEmpty(country)); },
  },
  [`${amCallbacks}HiddenValueCallback`]: {
    make(id, value = null) {
      if (id === null) throw javaError('java.lang.NullPointerException', 'A HiddenValueCallback must be given an id.');
      return { value: value === null ? null : String(value), id: String(id), defaultValue: '' };
    },
    build(id, value) { return this.make(id, value); },
    beans: 'getId getValue setValue getDefaultValue',
    toOutput: ({ value, id }) => ({ value: stringOrEmpty(value), id }),
    toInput: ({ id }) => ({ '': id }), // an input that the client leaves unchanged comes back as the ID
    applyInput: (fields, [value]) => { fields.value = stringOrEmpty(value); },
  },
  [`${spiCallbacks}MetadataCallback`]: {
    make: (data) => ({ data: toPlain(data) }),
    beans: '',
    methods: { getOutputValue() { return new JsonValue(toJava(callbackState.get(this).data)); } },
    toOutput: ({ data }) => ({ data }),
  },
  [`${spiCallbacks}RedirectCallback`]: {
    make: (url, data, httpMethod, status = null, cookie = null) => ({ redirectUrl: requireNonEmpty(url, 'the URL'), redirectMethod: stringOrEmpty(httpMethod) || 'GET', trackingCookie: false, redirectData: toPlain(data), statusParameter: status, redirectBackUrlCookieName: cookie }),
    build(url, data, httpMethod, status = false, cookie = undefined, tracking = false) {
      const shortForm = cookie === undefined;
      return { ...this.make(url, data, httpMethod, shortForm ? null : status, shortForm ? null : cookie), trackingCookie: requireBoolean(shortForm ? status : tracking) };
    },
    beans: 'getRedirectUrl setRedirectUrl getRedirectData setRedirectData getStatusParameter setStatusParameter getRedirectBackUrlCookieName setRedirectBackUrlCookieName getTrackingCookie setTrackingCookie',
    methods: { getMethod() { return callbackState.get(this).redirectMethod; }, setMethod(httpMethod) { callbackState.get(this).redirectMethod = String(httpMethod); } },
    toOutput: ({ redirectUrl, redirectMethod, trackingCookie, redirectData }) => ({ redirectUrl, redirectMethod, trackingCookie, ...(redirectData === null ? {} : { redirectData }) }),
  },
  [`${forgerockCallbacks}PollingWaitCallback`]: {
    make: (waitTime, message = null) => ({ waitTime: stringValueOf(toPlain(waitTime)).replace(/\.0$/, ''), message: stringOrEmpty(message) }),
    build(waitTime, message) { return this.make(waitTime, message); },
    beans: 'getWaitTime getMessage',
    toOutput: (fields) => fields,
  },
  [`${forgerockCallbacks}StringAttributeInputCallback`]: attributeInputSpec(stringOrEmpty),
  [`${forgerockCallbacks}NumberAttributeInputCallback`]: attributeInputSpec((value) => (value === null || value === undefined ? null : requireNumber(value, 'Double')), (value) => (value === null || value === undefined ? null : Number(value))),
  [`${forgerockCallbacks}BooleanAttributeInputCallback`]: attributeInputSpec((value) => value === true || value === 'true'),
  [`${forgerockCallbacks}ValidatedUsernameCallback`]: {
    ...validatedInputSpec('ValidatedCreateUsernameCallback', 'username'),
    make: (prompt, policies, validateOnly) => ({ policies: toPlain(policies), failedPolicies: [], validateOnly: requireBoolean(validateOnly), prompt: stringOrEmpty(prompt), username: '' }),
    build(prompt, policies, validateOnly, failed = []) { return { ...this.make(prompt, policies, validateOnly), failedPolicies: optionalStringArray(failed) }; },
    beans: `${policySpec.beans} getUsername setUsername`,
    methods: policySpec.methods,
    toOutput: ({ policies, failedPolicies, validateOnly, prompt }) => ({ policies, failedPolicies, validateOnly, prompt }),
  },
  [`${forgerockCallbacks}ValidatedPasswordCallback`]: {
    ...validatedInputSpec('ValidatedCreatePasswordCallback', 'password'),
    make: (prompt, echoOn, policies, validateOnly) => ({ echoOn: requireBoolean(echoOn), policies: toPlain(policies), failedPolicies: [], validateOnly: requireBoolean(validateOnly), prompt: stringOrEmpty(prompt), password: '' }),
    build(prompt, echoOn, policies, validateOnly, failed = []) { return { ...this.make(prompt, echoOn, policies, validateOnly), failedPolicies: optionalStringArray(failed) }; },
    beans: `${policySpec.beans} isEchoOn`,
    methods: { ...policySpec.methods, getPassword() { return passwordToChars(callbackState.get(this).password); }, setPassword(chars) { callbackState.get(this).password = charsToPassword(chars); } },
    toOutput: ({ echoOn, policies, failedPolicies, validateOnly, prompt }) => ({ echoOn, policies, failedPolicies, validateOnly, prompt }),
  },
  [`${forgerockCallbacks}TermsAndConditionsCallback`]: {
    make: (version, terms, createDate) => ({ version: stringOrEmpty(version), terms: stringOrEmpty(terms), createDate: stringOrEmpty(createDate), accept: false }),
    beans: 'getVersion getTerms getCreateDate getAccept setAccept',
    toOutput: ({ version, terms, createDate }) => ({ version, terms, createDate }),
    toInput: ({ accept }) => ({ '': Boolean(accept) }),
    applyInput: (fields, [accept]) => { fields.accept = accept === true || accept === 'true'; },
  },
  [`${forgerockCallbacks}KbaCreateCallback`]: {
    make: (prompt, questions, allowCustom = true) => ({ prompt: stringOrEmpty(prompt), predefinedQuestions: optionalStringArray(questions), allowUserDefinedQuestions: requireBoolean(allowCustom), selectedQuestion: '', selectedAnswer: '' }),
    build(prompt, questions, allowCustom) { return this.make(prompt, questions, allowCustom); },
    beans: 'getPrompt getPredefinedQuestions isAllowUserDefinedQuestions getSelectedQuestion setSelectedQuestion getSelectedAnswer setSelectedAnswer',
    toOutput: ({ prompt, predefinedQuestions, allowUserDefinedQuestions }) => ({ prompt, predefinedQuestions, allowUserDefinedQuestions }),
    toInput: ({ selectedQuestion, selectedAnswer }) => ({ question: stringOrEmpty(selectedQuestion), answer: stringOrEmpty(selectedAnswer) }),
    applyInput: (fields, [question, response]) => { fields.selectedQuestion = stringOrEmpty(question); fields.selectedAnswer = stringOrEmpty(response); },
  },
  [`${forgerockCallbacks}DeviceProfileCallback`]: {
    make: (metadata, location, message) => ({ metadata: requireBoolean(metadata), location: requireBoolean(location), message: stringOrEmpty(message), value: '' }),
    beans: 'isMetadata isLocation getMessage getValue setValue',
    toOutput: ({ metadata, location, message }) => ({ metadata, location, message }),
    toInput: ({ value }) => ({ '': stringOrEmpty(value) }),
    applyInput: (fields, [value]) => { fields.value = stringOrEmpty(value); },
  },
  [`${forgerockCallbacks}SelectIdPCallback`]: {
    make: (providers) => ({ providers: toPlain(providers), value: '' }),
    beans: 'getProviders',
    methods: { getProvider() { return callbackState.get(this).value; }, setProvider(provider) { callbackState.get(this).value = String(provider); } },
    toOutput: ({ providers, value }) => ({ providers, value }),
    toInput: ({ value }) => ({ '': value }),
    applyInput: (fields, [value]) => { fields.value = stringOrEmpty(value); },
  },
  [`${forgerockCallbacks}ConsentMappingCallback`]: {
    make(name, displayName, icon, accessLevel = undefined, fields = undefined, message = undefined, required = undefined) {
      if (accessLevel !== undefined && required === undefined) throw illegalArgument('a consent mapping needs three or seven arguments');
      if (accessLevel === undefined) { // the three-argument form: IDM mapping, message, required
        const config = toPlain(name);
        if (config === null || !isArray(config.fields)) throw javaError('java.lang.NullPointerException', 'the mapping needs a list of fields');
        return { name: config.name, displayName: config.displayName, icon: config.icon, accessLevel: config.accessLevel, isRequired: requireBoolean(icon), message: stringOrEmpty(displayName), fields: config.fields.map((field) => (field && field.title) || null), value: false };
      }
      return { name, displayName, icon, accessLevel, isRequired: requireBoolean(required), message: stringOrEmpty(message), fields: optionalStringArray(fields), value: false };
    },
    beans: 'getName getDisplayName getIcon getAccessLevel getMessage getValue setValue',
    methods: { getTitles() { return toJava(callbackState.get(this).fields); }, isRequired() { return callbackState.get(this).isRequired; } },
    toOutput: ({ value, ...fields }) => fields,
    toInput: ({ value }) => ({ '': Boolean(value) }),
    applyInput: (fields, [value]) => { fields.value = value === true || value === 'true'; },
  },
  [`${forgerockCallbacks}IdPCallback`]: {
    make: (provider, clientId, redirectUri, scopes, nonce, request, requestUri, acrValues, json, token = null, tokenType = null) => ({
      provider, clientId, redirectUri, scopes: optionalStringArray(scopes), nonce, acrValues: optionalStringArray(acrValues), request, acceptsJSON: requireBoolean(json), requestUri, token, tokenType,
    }),
    beans: 'getProvider getClientId getRedirectUri getNonce getRequest getRequestUri getAcrValues getToken getTokenType',
    methods: { getScope() { return toJava(callbackState.get(this).scopes); } },
    toOutput: ({ token, tokenType, ...fields }) => fields,
    toInput: ({ token, tokenType }) => ({ token: stringOrEmpty(token), token_type: stringOrEmpty(tokenType) }),
    applyInput: (fields, [token, tokenType]) => { fields.token = stringOrEmpty(token); fields.tokenType = stringOrEmpty(tokenType); },
  },
};
const callbackClasses = {};
for (const name of Object.keys(callbackSpecs)) callbackClasses[name] = defineCallbackClass(name, callbackSpecs[name]);
javaClass(`${forgerockCallbacks}SuspendedTextOutputCallback`, callbackClasses[`${nodeAPI}SuspendedTextOutputCallback`]); // alias: the class name in Sojourn's first release

callbackClasses[`${nodeAPI}SuspendedTextOutputCallback`].info = (message) => new callbackClasses[`${nodeAPI}SuspendedTextOutputCallback`](messageTypes.INFORMATION, message);

// PollingWaitCallback also has a builder, which makeCallback returns.
const PollingWait = callbackClasses[`${forgerockCallbacks}PollingWaitCallback`];
class PollingWaitBuilder extends JavaObject {
  withWaitTime(time) { callbackState.set(this, { ...callbackState.get(this), time }); return this; }
  withMessage(message) { callbackState.set(this, { ...callbackState.get(this), message }); return this; }
  build() { const { time = '0', message = '' } = callbackState.get(this) || {}; return new PollingWait(time, message); }
}
javaClass(`${forgerockCallbacks}PollingWaitCallback$PollingWaitCallbackBuilder`, PollingWaitBuilder);
PollingWait.makeCallback = () => new PollingWaitBuilder();

// restoreCallbacks recreates the callbacks that the script sent in the previous step, with the submitted
// values.
const restoreCallbacks = (world) => world.callbacks.map(({ type, output, values }) => {
  const fields = Object.fromEntries(output);
  const C = type === 'TextOutputCallback' && fields.messageType === '4' ? callbackClasses[`${amCallbacks}ScriptTextOutputCallback`] : classByType[type];
  if (C === undefined) throw illegalArgument(`${type} is not supported`);
  if ('messageType' in fields) fields.messageType = Number(fields.messageType);
  const callback = Object.create(C.prototype);
  callbackState.set(callback, fields);
  const { applyInput } = specByClass.get(C);
  if (applyInput) applyInput(fields, values || []);
  return callback;
});
