package analysis

import (
	"encoding/json"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// opacity specifies how much of a node's behavior is hidden from the analysis.
type opacity uint8

const (
	transparent opacity = iota
	mayDecide           // the node makes a result unknown only in some states
	decides
)

// rule specifies how a node changes the state of a login. The zero value changes nothing.
type rule struct {
	always    []effect // apply to every outcome, before those in byOutcome
	byOutcome map[tree.Outcome][]effect
	opacity   opacity
}

// on returns a rule that applies the effects to a login's state only if the node takes the given
// outcome.
func on(outcome tree.Outcome, effects ...effect) rule {
	return rule{byOutcome: map[tree.Outcome][]effect{outcome: effects}}
}

// opaqueRule returns how the analysis models a node that may do anything, such as a script. branches is
// true if the login depends on which outcome the node takes.
func opaqueRule(branches bool) rule {
	if branches {
		return rule{always: []effect{runScript, decide}, opacity: decides}
	}
	return rule{always: []effect{runScript}, opacity: mayDecide}
}

// configuredNode is a node of a known type.
type configuredNode struct {
	typ    *node.Type
	config tree.Config
}

// rule returns how the node changes a login's state. A node type that is not listed is assumed to
// verify nothing, so a missing entry causes a false alarm rather than a missed finding.
func (n configuredNode) rule(branches bool) rule {
	switch n.typ.Name {
	case "ScriptedDecisionNode", "ConfigProviderNode", tree.DesignerTypePrefix, "RESTNode":
		return opaqueRule(branches)
	case "DeviceMatchNode":
		if n.readBool("useScript") {
			return opaqueRule(branches)
		}
	case "VerifyAuthCollectorDecisionNode": // Twilio verifies the code, for a recipient that may not be the user
		return rule{byOutcome: map[tree.Outcome][]effect{node.True: {decide}}, opacity: decides}
	case "BackChannelStatusNode": // another login has authenticated the user
		return rule{byOutcome: map[tree.Outcome][]effect{"success": {decide}}, opacity: decides}
	}
	for _, find := range []func() (rule, bool){n.userRule, n.firstFactorRule, n.secondFactorRule, n.storageRule} {
		if r, found := find(); found {
			return r
		}
	}
	return rule{}
}

// userRule returns how the analysis models a node that selects the user without verifying a credential.
func (n configuredNode) userRule() (rule, bool) {
	switch n.typ.Name {
	case "UsernameCollectorNode", "ValidatedUsernameNode":
		return on(node.Next, enterName), true
	case "ZeroPageLoginNode":
		return on(node.True, enterName), true
	case "SetStateNode":
		_, setsName := readAttribute[map[string]any](n, "attributes")[node.KeyUsername]
		return on(node.Next, enterName), setsName
	case "AttributeCollectorNode":
		var keys lookupKeys
		for _, attribute := range n.readList("attributesToCollect") {
			keys |= lookupKeyOf(attribute)
		}
		return on(node.Next, enterAttributes(keys)), true
	case "IdentifyExistingUserNode":
		key := n.lookupKey()
		return rule{byOutcome: map[tree.Outcome][]effect{node.True: {findUser(key)}, node.False: {missUser(key)}}}, true
	case "AnonymousUserNode":
		return on(node.Next, assumeUser), true
	case "SessionDataNode":
		return on(node.Next, readSession), true
	}
	return rule{}, false
}

// firstFactorRule returns how the analysis models a node that verifies a credential other than an MFA
// authenticator, such as a password.
func (n configuredNode) firstFactorRule() (rule, bool) {
	switch n.typ.Name {
	case "DataStoreDecisionNode", "AgentDataStoreDecisionNode":
		return on(node.True, verifyPassword), true
	case "IdentityStoreDecisionNode", "LdapDecisionNode":
		return on("TRUE", verifyPassword), true
	case "PersistentCookieDecisionNode":
		return on(node.True, verifyOwner(rememberMe, named)), true
	case "KbaVerifyNode":
		return on(node.True, verifyLookedUp(securityQuestions, n.lookupKey())), true
	case "EmailSuspendNode":
		if n.readBool("objectLookup") {
			return on(node.Next, verifyLink(n.lookupKey())), true
		}
		return on(node.Next, verifyUnbound(emailLink)), true
	case "OneTimePasswordSmtpSenderNode", "OneTimePasswordSmsSenderNode":
		return on(node.Next, sendCode), true
	case "EmailTemplateNode":
		return on("EMAIL_SENT", sendCode), true
	case "OneTimePasswordCollectorDecisionNode":
		return rule{byOutcome: map[tree.Outcome][]effect{node.True: {verifyCode}}, opacity: mayDecide}, true
	case "SocialProviderHandlerNode", "SocialProviderHandlerNodeV2":
		return providerRule(enterProviderProfile), true
	case "SocialNode", "SocialGoogleNode", "SocialFacebookNode":
		return providerRule(enterAttributes(byEmail)), true
	case "IotAuthenticationNode":
		return on("success", assumeUser, verifyCurrentUser(deviceKey)), true
	}
	return rule{}, false
}

// providerRule returns how the analysis models a node that logs the user in at an identity provider.
// The effect enterProfile applies if the external user has no local account.
func providerRule(enterProfile effect) rule {
	return rule{byOutcome: map[tree.Outcome][]effect{
		"ACCOUNT_EXISTS": {verifyOwner(identityProvider, identified)},
		"NO_ACCOUNT":     {enterProfile, verifyUnbound(identityProvider)},
	}}
}

// secondFactorRule returns how the analysis models a node that verifies an MFA authenticator, or tests
// whether the user has one.
func (n configuredNode) secondFactorRule() (rule, bool) {
	switch n.typ.Name {
	case "OathTokenVerifierNode":
		return rule{always: []effect{requireUser}, byOutcome: map[tree.Outcome][]effect{
			"successOutcome":       {requireEnrolled(totp), verifyCurrentUser(totp)},
			"failureOutcome":       {requireEnrolled(totp)},
			"recoveryCodeOutcome":  {requireEnrolled(totp)},
			"notRegisteredOutcome": {requireNotEnrolled(totp)},
		}}, true
	case "WebAuthnAuthenticationNode":
		return n.passkeyRule(), true
	case "PushAuthenticationSenderNode":
		return rule{byOutcome: map[tree.Outcome][]effect{"SENT": {requireEnrolled(push)}, "NOT_REGISTERED": {requireNotEnrolled(push)}}}, true
	case "PushResultVerifierNode":
		return on("TRUE", verifyCurrentUser(push)), true
	case "RecoveryCodeCollectorDecisionNode":
		return on(node.True, verifyCurrentUser(recoveryCode)), true
	case "DeviceSigningVerifierNode":
		return on("success", verifyOwner(deviceKey, identified)), true
	case "AttributePresentDecisionNode":
		c := authenticatorIn(readAttribute[string](n, "presentAttribute"))
		return rule{byOutcome: map[tree.Outcome][]effect{node.True: {requireEnrolled(c)}, node.False: {requireNotEnrolled(c)}}}, c != 0
	}
	return rule{}, false
}

// passkeyRule returns how the analysis models a WebAuthn Authentication node.
func (n configuredNode) passkeyRule() rule {
	c := passkey
	if readAttribute[string](n, "userVerificationRequirement") == "REQUIRED" {
		c |= userVerification
	}
	success := []effect{requireEnrolled(passkey), verifyCurrentUser(c)}
	if n.readBool("requiresResidentKey") {
		success[1] = verifyOwner(c, identified)
	}
	return rule{byOutcome: map[tree.Outcome][]effect{
		"success": success, "successSignCountMismatch": success, "noDevice": {requireNotEnrolled(passkey)},
	}}
}

// storageRule returns how the analysis models a node that creates an account or sets a credential. The
// engine records an enrollment as an authentication method, but it does not prove who the user is.
func (n configuredNode) storageRule() (rule, bool) {
	switch n.typ.Name {
	case "CreateObjectNode":
		return on("CREATED", createAccount), true
	case "ProvisionDynamicAccountNode":
		return on(node.Next, createAndIdentify), true
	case "IotRegistrationNode":
		return on("success", createAndIdentify), true
	case "PatchObjectNode":
		built, _ := n.typ.Build(n.config) // an invalid node has no instance, and is assumed to store the password
		storer, valid := built.Node.(node.PasswordStorer)
		return on("PATCHED", store(password)), !valid || storer.StoresPassword()
	case "OathRegistrationNode":
		return on("successOutcome", store(totp|recoveryCode)), true
	case "PushRegistrationNode":
		return on("successOutcome", store(push|recoveryCode)), true
	case "CombinedMultiFactorRegistrationNode":
		return on("successOutcome", store(totp|push|recoveryCode)), true
	case "WebAuthnRegistrationNode":
		return on("success", store(passkey|userVerification|recoveryCode)), true
	case "DeviceBindingNode":
		return on("success", store(deviceKey)), true
	}
	return rule{}, false
}

// lookupKey returns the value by which the node looks up an account.
func (n configuredNode) lookupKey() lookupKeys {
	return lookupKeyOf(readAttribute[string](n, "identityAttribute"))
}

func lookupKeyOf(attribute string) lookupKeys {
	switch attribute {
	case "userName", node.KeyUsername, "uid", node.KeyObjectID:
		return byName
	case identity.AttributeEmail:
		return byEmail
	}
	return byOtherAttribute
}

// authenticatorIn returns the kind of authenticator that a user attribute stores, or zero.
func authenticatorIn(attribute string) Credentials {
	for kind, c := range map[factor.Kind]Credentials{factor.OATH: totp, factor.Push: push, factor.WebAuthn: passkey} {
		if strings.EqualFold(attribute, string(kind)) {
			return c
		}
	}
	return 0
}

// readAttribute returns the value of a node's attribute, or its default if it is absent or not of
// type T. Unlike node.Type.Build, it works for a node whose other attributes are invalid.
func readAttribute[T any](n configuredNode, name string) T {
	var configured *T
	if json.Unmarshal(n.config.Attributes[name], &configured) == nil && configured != nil {
		return *configured
	}
	var value T
	for _, p := range n.typ.Properties() {
		if p.Name == name {
			value, _ = p.Default.(T)
		}
	}
	return value
}

// readBool returns a boolean attribute, which exports may write as a string.
func (n configuredNode) readBool(name string) bool {
	return readAttribute[bool](n, name) || strings.EqualFold(readAttribute[string](n, name), "true")
}

// readList returns a list attribute, which exports may write as a single string.
func (n configuredNode) readList(name string) []string {
	if single := readAttribute[string](n, name); single != "" {
		return []string{single}
	}
	return readAttribute[[]string](n, name)
}
