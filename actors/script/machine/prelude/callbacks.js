// Callbacks: Java's classes of them, what each says on the wire, and how its answer comes back.
const needed = (value, name) => {
  if (value === null || value === undefined || String(value) === '') throw illegal(`${name} must not be null or empty`);
  return String(value);
};
const there = (x) => {
  if (x === null || x === undefined) throw javaError('java.lang.NullPointerException', 'the value must not be null');
  return x;
};
const worded = (value) => (value === null || value === undefined ? '' : String(value));
const numberOf = (x, kind = 'Integer') => {
  if (x === null || x === undefined || typeof x === 'boolean') throw wrongKind;
  if (Number.isNaN(Number(x))) throw new InternalError(`Cannot convert ${valueText(x)} to java.lang.${kind}`);
  return kind === 'Integer' ? Math.trunc(x) : Number(x);
};
const within3 = (kind) => {
  const n = numberOf(kind);
  if (!(n >= 0 && n <= 2)) throw illegal('Invalid msgType');
  return n;
};
const truth = (value) => {
  if (typeof value !== 'boolean') throw wrongKind;
  return value;
};
const textsOf = (list) => {
  if (list !== null && list !== undefined && !isArray(list)) throw wrongKind;
  return texts(list);
};
const kindsOfMessages = { INFORMATION: 0, WARNING: 1, ERROR: 2 };

const jdk = 'javax.security.auth.callback.';
const spi = 'com.sun.identity.authentication.spi.';
const am = 'com.sun.identity.authentication.callbacks.';
const fr = 'org.forgerock.openam.authentication.callbacks.';
const api = 'org.forgerock.openam.auth.node.api.';

// A callback keeps its values here, by the names that they have on the wire where it says them.
const valuesOf = new WeakMap();
class Callback extends JavaObject {}
interfaceOf(`${jdk}Callback`, (x) => x instanceof Callback);
const kindOfClass = new Map();
const kindOfType = {};

// callbackClass makes a class. "make" takes what its constructor takes and gives its values,
// "build" does so for callbacksBuilder where that takes something else. "beans" are methods that
// read and write a value, "says" and "asks" what of the values is on the wire, and "answered"
// takes what a client has filled in.
const callbackClass = (name, kind) => {
  const { type = name.replace(/.*\./, ''), make, beans, constants: fixed = {}, methods = {} } = kind;
  const made = method(name, null, make);
  const C = class extends Callback {
    constructor(...args) { super(); valuesOf.set(this, made.apply(kind, args)); }
  };
  for (const bean of beans.split(' ').filter(Boolean)) {
    const [, verb, upper, rest] = /^(get|is|set)(.)(.*)$/.exec(bean);
    const value = upper.toLowerCase() + rest;
    C.prototype[bean] = verb === 'set' ? function set(x) { valuesOf.get(this)[value] = x; } : function get() { return java(valuesOf.get(this)[value]); };
  }
  Object.assign(C.prototype, methods);
  for (const bean of Object.keys(C.prototype)) Object.defineProperty(C.prototype, bean, { enumerable: false });
  kindOfClass.set(C, { ...kind, type });
  kindOfType[type] ||= C;
  return constants(javaClass(name, C), fixed);
};
const pairs = (values) => Object.entries(values);
const saying = ({ type, says, asks = () => ({}) }, values) => ({ type, output: pairs(says(values)), input: pairs(asks(values)) });
const wireOf = (one) => {
  if (!(one instanceof Callback)) throw illegal(`${valueText(one)} is not a callback`);
  return saying(kindOfClass.get(one.constructor), valuesOf.get(one));
};

// Policies: what an attribute has to keep to, and what of that it did not.
const judged = {
  beans: 'getPrompt getPolicies',
  methods: {
    policies() { return java(valuesOf.get(this).policies); },
    validateOnly() { return valuesOf.get(this).validateOnly; },
    setValidateOnly(only) { valuesOf.get(this).validateOnly = Boolean(only); },
    failedPolicies() { return java(valuesOf.get(this).failedPolicies); },
    addFailedPolicy(policy) { valuesOf.get(this).failedPolicies.push(String(policy)); },
    clearFailedPolicies() { valuesOf.get(this).failedPolicies.length = 0; },
  },
};
const attribute = (read, answer = read) => {
  const make = (name, prompt, value, required, policies = [], only = false) => ({
    name: needed(name, 'name'), prompt: worded(prompt), required: truth(required), policies: raw(policies), failedPolicies: [], validateOnly: truth(only), value: read(value),
  });
  return {
    make,
    build(name, prompt, value, required, policies = undefined, only = undefined, failed = []) {
      if (only === undefined) return { ...make(name, prompt, value, required), failedPolicies: textsOf(policies) };
      return { ...make(name, prompt, value, required, policies, only), failedPolicies: textsOf(failed) };
    },
    beans: `${judged.beans} getName isRequired getValue setValue`,
    methods: judged.methods,
    says: (all) => all,
    asks: ({ value }) => ({ '': value, validateOnly: false }),
    answered: (all, [value, only]) => { all.value = answer(value); all.validateOnly = Boolean(only); },
  };
};
const validated = (type, value) => ({
  type,
  beans: judged.beans,
  asks: (all) => ({ '': all[value], validateOnly: false }),
  answered: (all, [given, only]) => { all[value] = worded(given); all.validateOnly = Boolean(only); },
});

const shown = {
  constants: kindsOfMessages,
  make: (messageType, message) => ({ message: needed(message, 'message'), messageType: within3(messageType) }),
  beans: 'getMessage getMessageType',
  says: ({ message, messageType }) => ({ message, messageType: String(messageType) }),
};
const signsOf = (word) => (word === null ? null : arrayOf('char', word.split('').map((sign) => sign.charCodeAt(0))));
const wordOf = (signs) => {
  if (signs !== null && !isArray(signs)) throw illegal('a password is a list of signs: "…".toCharArray()');
  return signs === null ? null : signs.map((sign) => (typeof sign === 'number' ? String.fromCharCode(sign) : String(sign))).join('');
};
// The options of a question are those of its kind, or a list of its own.
const optionsOf = { 0: [0, 1], 1: [0, 1, 2], 2: [3, 2] };
const listed = (values, name) => {
  if (values instanceof JavaList) throw wrongKind; // an array is wanted
  const all = textsOf(values);
  if (all.length === 0) throw illegal(`Missing/invalid ${name}`);
  if ([...values].some((one) => one === null || String(one) === '')) throw illegal(`Null/empty ${name} value`);
  return all;
};
const callbackKinds = {
  [`${jdk}TextOutputCallback`]: shown,
  [`${api}SuspendedTextOutputCallback`]: shown,
  [`${am}ScriptTextOutputCallback`]: {
    ...shown, type: 'TextOutputCallback', constants: {}, make: (message) => ({ message: needed(message, 'message'), messageType: 4 }),
  },
  [`${jdk}NameCallback`]: {
    make: (prompt, name = undefined) => ({ prompt: needed(prompt, 'prompt'), defaultName: name === undefined ? null : needed(name, 'the default name'), name: null }),
    beans: 'getPrompt getDefaultName getName setName',
    says: ({ prompt }) => ({ prompt }),
    asks: ({ name, defaultName }) => ({ '': worded(name ?? defaultName) }),
    answered: (all, [name]) => { all.name = worded(name); },
  },
  [`${jdk}PasswordCallback`]: {
    make: (prompt, echoOn) => ({ prompt: needed(prompt, 'prompt'), echoOn: truth(echoOn), password: null }),
    beans: 'getPrompt isEchoOn',
    methods: {
      getPassword() { return signsOf(valuesOf.get(this).password); },
      setPassword(signs) { valuesOf.get(this).password = wordOf(signs); },
      clearPassword() { const all = valuesOf.get(this); if (all.password !== null) all.password = ' '.repeat(all.password.length); },
    },
    says: ({ prompt }) => ({ prompt }),
    asks: ({ password }) => ({ '': worded(password) }),
    answered: (all, [password]) => { all.password = worded(password); },
  },
  [`${jdk}TextInputCallback`]: {
    make: (prompt, value = undefined) => ({ prompt: needed(prompt, 'prompt'), defaultText: value === undefined ? null : needed(value, 'the default text'), text: null }),
    beans: 'getPrompt getDefaultText getText setText',
    says: ({ prompt, defaultText }) => ({ prompt, defaultText: worded(defaultText) }),
    asks: (all) => ({ '': worded(all.text) }),
    answered: (all, [value]) => { all.text = worded(value); },
  },
  [`${jdk}ChoiceCallback`]: {
    make(prompt, choices, defaultChoice, multiple) {
      const all = listed(choices, 'prompt/choices');
      const first = numberOf(defaultChoice);
      if (!(first >= 0 && first < all.length)) throw illegal('Missing/invalid prompt/choices');
      return { prompt: needed(prompt, 'prompt'), choices: all, defaultChoice: first, multiple: truth(multiple), selected: null };
    },
    build(...args) { const made = this.make(...args); return { ...made, selected: [made.defaultChoice] }; },
    beans: 'getPrompt getDefaultChoice',
    methods: {
      getChoices() { return arrayOf('text', valuesOf.get(this).choices); },
      allowMultipleSelections() { return valuesOf.get(this).multiple; },
      getSelectedIndexes() { const { selected } = valuesOf.get(this); return selected && arrayOf('int', selected); },
      setSelectedIndex(i) { valuesOf.get(this).selected = [Math.trunc(i)]; },
      setSelectedIndexes(all) {
        if (!valuesOf.get(this).multiple) throw javaError('java.lang.UnsupportedOperationException', null);
        valuesOf.get(this).selected = within(all).map((i) => Math.trunc(i));
      },
    },
    says: ({ prompt, choices, defaultChoice }) => ({ prompt, choices, defaultChoice }),
    asks: ({ selected }) => ({ '': selected ? selected[0] : 0 }),
    answered: (all, [selected]) => { all.selected = [].concat(selected).map(Number); },
  },
  [`${jdk}ConfirmationCallback`]: {
    constants: { ...kindsOfMessages, UNSPECIFIED_OPTION: -1, YES_NO_OPTION: 0, YES_NO_CANCEL_OPTION: 1, OK_CANCEL_OPTION: 2, YES: 0, NO: 1, CANCEL: 2, OK: 3 },
    make(prompt, messageType, kind, defaultOption = undefined) {
      if (defaultOption === undefined) [prompt, messageType, kind, defaultOption] = [null, prompt, messageType, kind]; else needed(prompt, 'prompt');
      const options = isArray(kind) ? listed(kind, 'options and/or default option') : null;
      const optionType = options ? -1 : numberOf(kind);
      const possible = options ? options.map((_, i) => i) : optionsOf[optionType];
      if (possible === undefined) throw illegal('Invalid optionType');
      if (!possible.includes(numberOf(defaultOption))) throw illegal(options ? 'Invalid options and/or default option' : 'Invalid default option');
      return { prompt, messageType: within3(messageType), options, optionType, defaultOption: numberOf(defaultOption), selectedIndex: 0 };
    },
    beans: 'getPrompt getMessageType getOptionType getDefaultOption getSelectedIndex setSelectedIndex',
    methods: { getOptions() { const { options } = valuesOf.get(this); return options && arrayOf('text', options); } },
    says: ({ prompt, messageType, options, optionType, defaultOption }) => ({ prompt: worded(prompt), messageType, options: options || [], optionType, defaultOption }),
    asks: ({ selectedIndex }) => ({ '': Number(selectedIndex) }),
    answered: (all, [selected]) => { all.selectedIndex = Number(selected); },
  },
  [`${jdk}LanguageCallback`]: {
    make: () => ({ locale: null }),
    build: (language, country) => ({ locale: new Locale(worded(language), worded(country)) }),
    beans: 'getLocale setLocale',
    says: () => ({}),
    asks: ({ locale }) => (locale ? { Language: locale.getLanguage(), Country: locale.getCountry() } : {}),
    answered: (all, [language, country]) => { all.locale = language === undefined ? null : new Locale(worded(language), worded(country)); },
  },
  [`${am}HiddenValueCallback`]: {
    make(id, value = null) {
      if (id === null) throw javaError('java.lang.NullPointerException', 'A HiddenValueCallback must be given an id.');
      return { value: value === null ? null : String(value), id: String(id), defaultValue: '' };
    },
    build(id, value) { return this.make(id, value); },
    beans: 'getId getValue setValue getDefaultValue',
    says: ({ value, id }) => ({ value: worded(value), id }),
    asks: ({ id }) => ({ '': id }), // so one that nobody has touched comes back as its id
    answered: (all, [value]) => { all.value = worded(value); },
  },
  [`${spi}MetadataCallback`]: {
    make: (data) => ({ data: raw(data) }),
    beans: '',
    methods: { getOutputValue() { return new JsonValue(java(valuesOf.get(this).data)); } },
    says: ({ data }) => ({ data }),
  },
  [`${spi}RedirectCallback`]: {
    make: (url, data, way, status = null, cookie = null) => ({ redirectUrl: needed(url, 'the URL'), redirectMethod: worded(way) || 'GET', trackingCookie: false, redirectData: raw(data), statusParameter: status, redirectBackUrlCookieName: cookie }),
    build(url, data, way, status = false, cookie = undefined, tracking = false) {
      const alone = cookie === undefined;
      return { ...this.make(url, data, way, alone ? null : status, alone ? null : cookie), trackingCookie: truth(alone ? status : tracking) };
    },
    beans: 'getRedirectUrl setRedirectUrl getRedirectData setRedirectData getStatusParameter setStatusParameter getRedirectBackUrlCookieName setRedirectBackUrlCookieName getTrackingCookie setTrackingCookie',
    methods: { getMethod() { return valuesOf.get(this).redirectMethod; }, setMethod(way) { valuesOf.get(this).redirectMethod = String(way); } },
    says: ({ redirectUrl, redirectMethod, trackingCookie, redirectData }) => ({ redirectUrl, redirectMethod, trackingCookie, ...(redirectData === null ? {} : { redirectData }) }),
  },
  [`${fr}PollingWaitCallback`]: {
    make: (waitTime, message = null) => ({ waitTime: valueText(raw(waitTime)).replace(/\.0$/, ''), message: worded(message) }),
    build(waitTime, message) { return this.make(waitTime, message); },
    beans: 'getWaitTime getMessage',
    says: (all) => all,
  },
  [`${fr}StringAttributeInputCallback`]: attribute(worded),
  [`${fr}NumberAttributeInputCallback`]: attribute((value) => (value === null || value === undefined ? null : numberOf(value, 'Double')), (value) => (value === null || value === undefined ? null : Number(value))),
  [`${fr}BooleanAttributeInputCallback`]: attribute((value) => value === true || value === 'true'),
  [`${fr}ValidatedUsernameCallback`]: {
    ...validated('ValidatedCreateUsernameCallback', 'username'),
    make: (prompt, policies, only) => ({ policies: raw(policies), failedPolicies: [], validateOnly: truth(only), prompt: worded(prompt), username: '' }),
    build(prompt, policies, only, failed = []) { return { ...this.make(prompt, policies, only), failedPolicies: textsOf(failed) }; },
    beans: `${judged.beans} getUsername setUsername`,
    methods: judged.methods,
    says: ({ policies, failedPolicies, validateOnly, prompt }) => ({ policies, failedPolicies, validateOnly, prompt }),
  },
  [`${fr}ValidatedPasswordCallback`]: {
    ...validated('ValidatedCreatePasswordCallback', 'password'),
    make: (prompt, echoOn, policies, only) => ({ echoOn: truth(echoOn), policies: raw(policies), failedPolicies: [], validateOnly: truth(only), prompt: worded(prompt), password: '' }),
    build(prompt, echoOn, policies, only, failed = []) { return { ...this.make(prompt, echoOn, policies, only), failedPolicies: textsOf(failed) }; },
    beans: `${judged.beans} isEchoOn`,
    methods: { ...judged.methods, getPassword() { return signsOf(valuesOf.get(this).password); }, setPassword(signs) { valuesOf.get(this).password = wordOf(signs); } },
    says: ({ echoOn, policies, failedPolicies, validateOnly, prompt }) => ({ echoOn, policies, failedPolicies, validateOnly, prompt }),
  },
  [`${fr}TermsAndConditionsCallback`]: {
    make: (version, terms, createDate) => ({ version: worded(version), terms: worded(terms), createDate: worded(createDate), accept: false }),
    beans: 'getVersion getTerms getCreateDate getAccept setAccept',
    says: ({ version, terms, createDate }) => ({ version, terms, createDate }),
    asks: ({ accept }) => ({ '': Boolean(accept) }),
    answered: (all, [accept]) => { all.accept = accept === true || accept === 'true'; },
  },
  [`${fr}KbaCreateCallback`]: {
    make: (prompt, questions, own = true) => ({ prompt: worded(prompt), predefinedQuestions: textsOf(questions), allowUserDefinedQuestions: truth(own), selectedQuestion: '', selectedAnswer: '' }),
    build(prompt, questions, own) { return this.make(prompt, questions, own); },
    beans: 'getPrompt getPredefinedQuestions isAllowUserDefinedQuestions getSelectedQuestion setSelectedQuestion getSelectedAnswer setSelectedAnswer',
    says: ({ prompt, predefinedQuestions, allowUserDefinedQuestions }) => ({ prompt, predefinedQuestions, allowUserDefinedQuestions }),
    asks: ({ selectedQuestion, selectedAnswer }) => ({ question: worded(selectedQuestion), answer: worded(selectedAnswer) }),
    answered: (all, [question, answer]) => { all.selectedQuestion = worded(question); all.selectedAnswer = worded(answer); },
  },
  [`${fr}DeviceProfileCallback`]: {
    make: (metadata, location, message) => ({ metadata: truth(metadata), location: truth(location), message: worded(message), value: '' }),
    beans: 'isMetadata isLocation getMessage getValue setValue',
    says: ({ metadata, location, message }) => ({ metadata, location, message }),
    asks: ({ value }) => ({ '': worded(value) }),
    answered: (all, [value]) => { all.value = worded(value); },
  },
  [`${fr}SelectIdPCallback`]: {
    make: (providers) => ({ providers: raw(providers), value: '' }),
    beans: 'getProviders',
    methods: { getProvider() { return valuesOf.get(this).value; }, setProvider(provider) { valuesOf.get(this).value = String(provider); } },
    says: ({ providers, value }) => ({ providers, value }),
    asks: ({ value }) => ({ '': value }),
    answered: (all, [value]) => { all.value = worded(value); },
  },
  [`${fr}ConsentMappingCallback`]: {
    make(name, displayName, icon, accessLevel = undefined, fields = undefined, message = undefined, required = undefined) {
      if (accessLevel !== undefined && required === undefined) throw illegal('a consent mapping needs three or seven arguments');
      if (accessLevel === undefined) { // a mapping of IDM, a message, and whether it is required
        const config = raw(name);
        if (config === null || !isArray(config.fields)) throw javaError('java.lang.NullPointerException', 'the mapping needs a list of fields');
        return { name: config.name, displayName: config.displayName, icon: config.icon, accessLevel: config.accessLevel, isRequired: truth(icon), message: worded(displayName), fields: config.fields.map((field) => (field && field.title) || null), value: false };
      }
      return { name, displayName, icon, accessLevel, isRequired: truth(required), message: worded(message), fields: textsOf(fields), value: false };
    },
    beans: 'getName getDisplayName getIcon getAccessLevel getMessage getValue setValue',
    methods: { getTitles() { return java(valuesOf.get(this).fields); }, isRequired() { return valuesOf.get(this).isRequired; } },
    says: ({ value, ...all }) => all,
    asks: ({ value }) => ({ '': Boolean(value) }),
    answered: (all, [value]) => { all.value = value === true || value === 'true'; },
  },
  [`${fr}IdPCallback`]: {
    make: (provider, clientId, redirectUri, scopes, nonce, request, requestUri, acrValues, json, token = null, tokenType = null) => ({
      provider, clientId, redirectUri, scopes: textsOf(scopes), nonce, acrValues: textsOf(acrValues), request, acceptsJSON: truth(json), requestUri, token, tokenType,
    }),
    beans: 'getProvider getClientId getRedirectUri getNonce getRequest getRequestUri getAcrValues getToken getTokenType',
    methods: { getScope() { return java(valuesOf.get(this).scopes); } },
    says: ({ token, tokenType, ...all }) => all,
    asks: ({ token, tokenType }) => ({ token: worded(token), token_type: worded(tokenType) }),
    answered: (all, [token, tokenType]) => { all.token = worded(token); all.tokenType = worded(tokenType); },
  },
};
const callbackClasses = {};
for (const name of Object.keys(callbackKinds)) callbackClasses[name] = callbackClass(name, callbackKinds[name]);
javaClass(`${fr}SuspendedTextOutputCallback`, callbackClasses[`${api}SuspendedTextOutputCallback`]); // its name in the first release

callbackClasses[`${api}SuspendedTextOutputCallback`].info = (message) => new callbackClasses[`${api}SuspendedTextOutputCallback`](kindsOfMessages.INFORMATION, message);

// A wait is made step by step too.
const PollingWait = callbackClasses[`${fr}PollingWaitCallback`];
class PollingWaitBuilder extends JavaObject {
  withWaitTime(time) { valuesOf.set(this, { ...valuesOf.get(this), time }); return this; }
  withMessage(message) { valuesOf.set(this, { ...valuesOf.get(this), message }); return this; }
  build() { const { time = '0', message = '' } = valuesOf.get(this) || {}; return new PollingWait(time, message); }
}
javaClass(`${fr}PollingWaitCallback$PollingWaitCallbackBuilder`, PollingWaitBuilder);
PollingWait.makeCallback = () => new PollingWaitBuilder();

// filledIn are the callbacks that this script has sent, with what came back.
const filledIn = (world) => world.callbacks.map(({ type, output, values }) => {
  const says = Object.fromEntries(output);
  const C = type === 'TextOutputCallback' && says.messageType === '4' ? callbackClasses[`${am}ScriptTextOutputCallback`] : kindOfType[type];
  if (C === undefined) throw illegal(`${type} is not supported`);
  if ('messageType' in says) says.messageType = Number(says.messageType);
  const one = Object.create(C.prototype);
  valuesOf.set(one, says);
  const { answered } = kindOfClass.get(C);
  if (answered) answered(says, values || []);
  return one;
});
