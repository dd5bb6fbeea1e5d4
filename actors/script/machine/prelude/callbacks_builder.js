// The callbacksBuilder and callbacks bindings, with which scripts send callbacks and read the submitted
// values.
let answers = [];

const builderName = 'org.forgerock.openam.auth.nodes.script.ScriptedCallbacksBuilder';
class CallbacksBuilder extends JavaObject {
  httpCallback() { throw unsupportedError('HttpCallback'); }
  x509CertificateCallback() { throw unsupportedError('X509CertificateCallback'); }
}
for (const [name, kind] of Object.entries(callbackSpecs)) {
  const short = name.replace(/.*\./, '');
  const builds = short[0].toLowerCase() + short.slice(1);
  const { make, build = make } = kind;
  const values = wrapMethod(builderName, builds, build);
  const C = callbackClasses[name];
  CallbacksBuilder.prototype[builds] = (...args) => { (pendingAction.callbacks ||= []).push(encodeCallback(specByClass.get(C), values.apply(kind, args))); };
}
CallbacksBuilder.prototype.radioChoiceCallback = function radioChoiceCallback(prompt, choices, defaultChoice) { this.choiceCallback(prompt, choices, defaultChoice, false); };
classNames.set(CallbacksBuilder, builderName);
const callbacksBuilder = new CallbacksBuilder();

const answersOf = (type, read, rule) => listOf(answers.filter((item) => item instanceof classByType[type]).map((item) => read(callbackState.get(item))), rule);
const hashMapOf = (values) => mapOf(values, { order: 'hash' });
class Callbacks extends JavaObject {
  isEmpty() { return answers.length === 0; }
  getNameCallbacks() { return answersOf('NameCallback', (a) => a.name); }
  getPasswordCallbacks() { return answersOf('PasswordCallback', (a) => a.password); }
  getTextInputCallbacks() { return answersOf('TextInputCallback', (a) => a.text); }
  getStringAttributeInputCallbacks() { return answersOf('StringAttributeInputCallback', (a) => a.value); }
  getNumberAttributeInputCallbacks() { return answersOf('NumberAttributeInputCallback', (a) => a.value); }
  getBooleanAttributeInputCallbacks() { return answersOf('BooleanAttributeInputCallback', (a) => a.value); }
  getDeviceProfileCallbacks() { return answersOf('DeviceProfileCallback', (a) => a.value); }
  getSelectIdPCallbacks() { return answersOf('SelectIdPCallback', (a) => a.value); }
  getTermsAndConditionsCallbacks() { return answersOf('TermsAndConditionsCallback', (a) => a.accept); }
  getConsentMappingCallbacks() { return answersOf('ConsentMappingCallback', (a) => a.value); }
  getLanguageCallbacks() { return answersOf('LanguageCallback', (a) => String(a.locale)); }
  getChoiceCallbacks() { return answersOf('ChoiceCallback', (a) => arrayOf('int', a.selected)); }
  getConfirmationCallbacks() { return answersOf('ConfirmationCallback', (a) => a.selectedIndex, { whole: true }); }
  getHiddenValueCallbacks() { return hashMapOf(Object.fromEntries(answersOf('HiddenValueCallback', (a) => [a.id, a.value]))); }
  getValidatedPasswordCallbacks() { return answersOf('ValidatedCreatePasswordCallback', (a) => hashMapOf({ value: a.password, validateOnly: a.validateOnly })); }
  getValidatedUsernameCallbacks() { return answersOf('ValidatedCreateUsernameCallback', (a) => hashMapOf({ value: a.username, validateOnly: a.validateOnly })); }
  getKbaCreateCallbacks() { return answersOf('KbaCreateCallback', (a) => hashMapOf({ selectedQuestion: a.selectedQuestion, selectedAnswer: a.selectedAnswer })); }
  getIdpCallbacks() {
    return answersOf('IdPCallback', ({ scopes, acceptsJSON, ...all }) => hashMapOf({ ...all, scope: scopes, nodeName: 'IdPCallback', userInfo: null, requestNativeAppForUserInfo: Boolean(acceptsJSON) }));
  }
  // HTTP and certificate callbacks come from the request itself and are never sent to a client, so these
  // lists are empty.
  getHttpCallbacks() { return listOf([]); }
  getX509CertificateCallbacks() { return listOf([]); }
}
const callbacksWrapper = new (javaClass('org.forgerock.openam.auth.nodes.script.ScriptedCallbacksWrapper', Callbacks))();

binders.push((world) => {
  answers = restoreCallbacks(world);
  if (isLegacy) return { callbacks: listOf(answers) };
  return { callbacks: callbacksWrapper, callbacksBuilder };
});
