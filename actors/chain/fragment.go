package chain

import (
	"fmt"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// The settings of modules that the compiler reads itself.
const (
	settingLevel    = "authenticationLevel"
	settingDelivery = "otpDeliveryMethod"
)

// The values of settingDelivery.
const (
	bySMS   = "SMS"
	byEmail = "E-mail"
	byBoth  = "SMS and E-mail"
)

// Outcomes of the nodes for authenticator apps.
const (
	oathSuccess       tree.Outcome = "successOutcome"
	oathFailure       tree.Outcome = "failureOutcome"
	oathNotRegistered tree.Outcome = "notRegisteredOutcome"
	oathRecoveryCode  tree.Outcome = "recoveryCodeOutcome"
)

// fragment emits the nodes of one module at one position.
type fragment struct {
	*compiler
	position

	entry  Entry
	module Module
}

// checkFragment checks the settings that no node would refuse.
func checkFragment(m Module) error {
	if err := m.Type.Check(); err != nil {
		return &realm.SettingError{Attribute: "_type", Detail: err.Error()}
	}
	if bases, _ := amjson.Strings(m.Settings["userSearchStartDN"]); len(bases) > 1 {
		return &realm.SettingError{Attribute: "userSearchStartDN", Detail: "must be one DN: use their common parent, or one module for each"}
	}
	if !slices.Contains([]string{"", bySMS, byEmail, byBoth}, m.text(settingDelivery)) {
		return &realm.SettingError{Attribute: settingDelivery, Detail: fmt.Sprintf("must be %q, %q or %q", bySMS, byEmail, byBoth)}
	}
	_, err := m.attempts()
	return err
}

// attempts returns how many codes a user may enter.
func (m Module) attempts() (int64, error) {
	const defaultAttempts, maxAttempts = 3, 100
	setting := "otpMaxRetry"
	if m.Type == AuthenticatorOATH {
		setting = "oathOtpMaxRetry"
	}
	if !m.has(setting) {
		return defaultAttempts, nil
	}
	n, err := amjson.Int(m.Settings[setting], 0, maxAttempts)
	if err != nil {
		return 0, &realm.SettingError{Attribute: setting, Detail: err.Error()}
	}
	return n, nil
}

// stepName returns the display name of one of the fragment's nodes.
func (f fragment) stepName(step string) string {
	suffix := [...]string{undecided: "", passed: " (after a pass)", failed: " (after a failure)"}[f.state]
	return fmt.Sprintf("%d. %s: %s%s", f.index+1, f.module.Name, step, suffix)
}

func (f fragment) addStep(step, typeName string, config attributes, next connections) tree.NodeID {
	return f.add(f.stepName(step), typeName, config, next)
}

// emit returns the fragment's first node.
func (f fragment) emit() tree.NodeID {
	fail := f.onFailure()
	switch {
	case f.module.Type.stage() != "":
		return f.addPassword(f.onPass(), fail)
	case f.module.Type == PersistentCookie:
		return f.addStep("check cookie", "PersistentCookieDecisionNode", cookieAttributes(f.module, "enforceClientIp"), connections{node.True: f.onPass(), node.False: fail})
	case f.state == failed:
		return f.addDecoy(fail)
	case f.state == passed:
		return f.addSecondFactor(f.onPass(), fail)
	}
	withoutUser := fail
	if f.followsPassword(func(Entry) bool { return true }) {
		withoutUser = f.addDecoy(fail)
	}
	return f.addStep("has a session", "SessionUserDecisionNode", nil, connections{node.True: f.addSecondFactor(f.onPass(), fail), node.False: withoutUser})
}

// followsPassword reports whether an earlier entry that matches checks a password. A chain never skips an entry and
// then continues, so that one has run.
func (f fragment) followsPassword(matches func(Entry) bool) bool {
	for i, e := range f.chain.Entries[:f.index] {
		if f.modules[i].Type.stage() != "" && matches(e) {
			return true
		}
	}
	return false
}

// passwordStore returns a name that is the same for modules that check the same passwords.
func (f fragment) passwordStore() string {
	switch {
	case f.module.Type == DataStore:
		return string(DataStore)
	case f.module.Type.stage() != "":
		return ModuleJourney(f.module.Name)
	}
	return ""
}

func (f fragment) addPassword(pass, fail tree.NodeID) tree.NodeID {
	isLDAP := f.module.Type == LDAP || f.module.Type == ActiveDirectory
	if !f.entry.reusesCredentials() || !f.followsPassword(Entry.keepsCredentials) {
		return f.addPasswordPrompt(pass, fail)
	}
	if isLDAP && f.entry.promptsAfterReuse() { // PingAM's other modules ignore the option
		fail = f.addPasswordPrompt(pass, fail)
	}
	check := f.addPasswordCheck("check kept password", pass, fail)
	return f.addStep("reuse password", "KeptCredentialsNode", attributes{"passwordStore": f.passwordStore()}, connections{node.True: check, node.False: fail})
}

func (f fragment) addPasswordPrompt(pass, fail tree.NodeID) tree.NodeID {
	config := attributes{"stage": f.module.Type.stage(), "keep": f.entry.keepsCredentials()}
	if f.followsPassword(func(Entry) bool { return true }) {
		config["step"] = f.index + 1
	}
	return f.addStep("ask password", "ModuleCredentialsNode", config, connections{node.Next: f.addPasswordCheck("check password", pass, fail)})
}

func (f fragment) addPasswordCheck(step string, pass, fail tree.NodeID) tree.NodeID {
	switch f.module.Type {
	case DataStore:
		return f.addStep(step, "DataStoreDecisionNode", nil, connections{node.True: pass, node.False: fail})
	case Application:
		return f.addStep(step, "AgentDataStoreDecisionNode", nil, connections{node.True: pass, node.False: fail})
	default:
		config := f.module.attributes("primaryServers", "secondaryServers", "accountSearchBaseDn", "adminDn", "adminPassword", "userProfileAttribute",
			"searchFilterAttributes", "userSearchFilter", "searchScope", "ldapConnectionMode", "minimumPasswordLength", "ldapOperationsTimeout")
		return f.addStep(step, node.LDAPDecisionType, config, connections{"TRUE": pass, "FALSE": fail, "LOCKED": fail, "CANCELLED": fail, "EXPIRED": fail})
	}
}

// cookieAttributes returns the attributes that both nodes for persistent cookies have, and one more. A module without
// a key accepts only its own cookies, because another module's chain may be weaker.
func cookieAttributes(m Module, more string) attributes {
	config := m.attributes("idleTimeout", "useSecureCookie", "useHttpOnlyCookie", "hmacSigningKey", "persistentCookieName", more)
	if !m.has("hmacKey") {
		config["signingKeyPurpose"] = ModuleJourney(m.Name)
	}
	return config
}

// addRetry returns the node that follows a wrong code at the named step: that step again while attempts remain, and
// then fail.
func (f fragment) addRetry(step string, fail tree.NodeID) tree.NodeID {
	attempts, _ := f.module.attempts() // see checkFragment
	if attempts <= 1 {
		return fail
	}
	config := attributes{"retryLimit": attempts - 1, "incrementUserAttributeOnFailure": false}
	return f.addStep(step+" again", "RetryLimitDecisionNode", config, connections{"Retry": f.nodeID(f.stepName(step)), "Reject": fail})
}

// addDecoy emits the prompts of a second factor without its effects.
func (f fragment) addDecoy(fail tree.NodeID) tree.NodeID {
	const step = "refuse code"
	retry := f.addRetry(step, fail)
	if f.module.Type == HOTP {
		return f.addStep(step, "DecoyCodeNode", attributes{"prompt": "ONE_TIME_PASSWORD"}, connections{node.False: retry})
	}
	recovery := f.addStep("refuse recovery code", "DecoyCodeNode", attributes{"prompt": "RECOVERY_CODE"}, connections{node.False: retry})
	return f.addStep(step, "DecoyCodeNode", attributes{"prompt": "AUTHENTICATOR_APP"}, connections{node.False: retry, oathRecoveryCode: recovery})
}

func (f fragment) addSecondFactor(pass, fail tree.NodeID) tree.NodeID {
	if f.module.Type == HOTP {
		return f.addOneTimePassword(pass, fail)
	}
	return f.addAuthenticatorApp(pass, fail)
}

func (f fragment) addOneTimePassword(pass, fail tree.NodeID) tree.NodeID {
	const check = "check code"
	m := f.module
	server := []string{"hostName", "hostPort", "username", "password", "fromEmailAddress", "sslOption", "smsGatewayImplementationClass"}
	next := f.addStep(check, "OneTimePasswordCollectorDecisionNode", m.attributes("passwordExpiryTime"), connections{node.True: pass, node.False: f.addRetry(check, fail)})
	if m.text(settingDelivery) != bySMS {
		next = f.addStep("send email", "OneTimePasswordSmtpSenderNode", m.attributes(append(server, "emailAttribute")...), connections{node.Next: next})
	}
	if m.text(settingDelivery) != byEmail {
		config := m.attributes(append(server, "mobilePhoneAttributeName", "mobileCarrierAttributeName")...)
		next = f.addStep("send SMS", "OneTimePasswordSmsSenderNode", config, connections{node.Next: next})
	}
	return f.addStep("generate code", "OneTimePasswordGeneratorNode", m.attributes("length"), connections{node.Next: next})
}

func (f fragment) addAuthenticatorApp(pass, fail tree.NodeID) tree.NodeID {
	const check, confirm = "check code", "confirm new app"
	withAlgorithm := func(more ...string) attributes {
		config := f.module.attributes(append(more, "algorithm", "totpTimeInterval")...)
		if config["algorithm"] == nil {
			config["algorithm"] = "HOTP" // the module's default
		}
		return config
	}
	verifier := withAlgorithm("hotpWindowSize", "totpTimeSteps", "maximumAllowedClockDrift")
	registration := withAlgorithm("issuer", "minSharedSecretLength", "passwordLength", "addChecksum", "truncationOffset")
	registration["postponeDeviceProfileStorage"] = true

	next := f.addStep("show recovery codes", "RecoveryCodeDisplayNode", nil, connections{node.Next: pass})
	next = f.addStep("store new app", "OathDeviceStorageNode", nil, connections{oathSuccess: next, oathFailure: fail})
	next = f.addStep(confirm, "OathTokenVerifierNode", verifier, connections{oathSuccess: next, oathFailure: f.addRetry(confirm, fail), oathNotRegistered: fail})
	enroll := f.addStep("enroll app", "OathRegistrationNode", registration, connections{oathSuccess: next, oathFailure: fail})

	retry := f.addRetry(check, fail)
	recovery := f.addStep("check recovery code", "RecoveryCodeCollectorDecisionNode", nil, connections{node.True: pass, node.False: retry})
	verifier["isRecoveryCodeAllowed"] = true
	return f.addStep(check, "OathTokenVerifierNode", verifier, connections{oathSuccess: pass, oathFailure: retry, oathNotRegistered: enroll, oathRecoveryCode: recovery})
}
