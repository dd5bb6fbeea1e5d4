package nodes

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// Names of the built-in step-up journeys. These names and the IDs of their nodes are stored in
// logins in progress, so they must not change in later releases. They cannot collide with a realm's
// journeys, whose names cannot contain a slash.
const (
	stepUpSecondFactor = "sojourn/SecondFactor"
	stepUpEnrollment   = "sojourn/Enrollment"
	stepUpPassword     = "sojourn/Password"
	stepUpPasskey      = "sojourn/Passkey"
	stepUpNewPasskey   = "sojourn/NewPasskey"
)

type (
	attributes  = map[string]any
	connections = map[tree.Outcome]tree.NodeID
)

// stepUpNode defines a node of a step-up journey. Its ID is also the name that operators see.
type stepUpNode struct {
	id         tree.NodeID
	typeName   string
	attributes attributes
	next       connections
}

// newStepUpBuilder returns a function that builds the step-up authentication journeys (second
// factor, enrollment and password confirmation) for a journey with the given nodes.
func newStepUpBuilder(publicTypes *node.Registry) func(map[tree.NodeID]tree.Config) node.StepUps {
	types := publicTypes.Extend(secondFactorChoiceType(), storedOATHVerifierType(), enrollmentChoiceType(), appEnrollmentType(), passwordConfirmationType(), passkeyEnrollmentType())
	return func(journey map[tree.NodeID]tree.Config) node.StepUps {
		set := &tree.Set{Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
		addStepUpTree(set, stepUpSecondFactor, secondFactorNodes(journey))
		addStepUpTree(set, stepUpEnrollment, enrollmentNodes(journey))
		addStepUpTree(set, stepUpPassword, passwordNodes())
		addStepUpTree(set, stepUpPasskey, requiredPasskeyNodes(journey))
		addStepUpTree(set, stepUpNewPasskey, newPasskeyNodes(journey))
		return node.StepUps{Set: set, Types: types, Trees: map[account.Gap]string{
			account.NeedsSecondFactor: stepUpSecondFactor, account.NeedsEnrollment: stepUpEnrollment, account.NeedsPassword: stepUpPassword,
			account.NeedsPasskey: stepUpPasskey, account.NeedsNewPasskey: stepUpNewPasskey,
		}}
	}
}

// addStepUpTree adds a step-up journey with the given name to set. The first element of nodes is
// its entry node.
func addStepUpTree(set *tree.Set, name string, nodes []stepUpNode) {
	t := &tree.Tree{Name: name, Entry: nodes[0].id, Nodes: map[tree.NodeID]tree.Vertex{}, Enabled: true}
	for _, n := range nodes {
		config := tree.Config{ID: n.id, Type: n.typeName, Attributes: map[string]json.RawMessage{}}
		for attribute, value := range n.attributes {
			config.Attributes[attribute] = json.RawMessage(jsonLiteral(value))
		}
		t.Nodes[n.id], set.Nodes[n.id] = tree.Vertex{Type: n.typeName, DisplayName: string(n.id), Connections: n.next}, config
	}
	set.Trees[name] = t
}

// secondFactorNodes returns the nodes of the step-up journey that asks for any of the account's
// second factors, or for a recovery code. WebAuthn and TOTP settings are inherited from the nodes
// of the calling journey.
func secondFactorNodes(journey map[tree.NodeID]tree.Config) []stepUpNode {
	const (
		choose, chooseAgain, again     = "Choose a second factor", "Choose another second factor", "Try another second factor"
		passkey, totp, totpAgain       = "Passkey", "TOTP code", "Try another TOTP code"
		push, wait, approval, recovery = "Send a push notification", "Wait for the phone", "Push approval", "Recovery code"
	)
	factors := connections{choosePasskey: passkey, chooseTOTP: totp, choosePush: push, chooseRecovery: recovery}
	passkeyAttributes := inheritAttributes(journey, "WebAuthn", "relyingPartyDomain", "origins", "asScript")
	totpAttributes := inheritAttributes(journey, "Oath", "algorithm", "hotpWindowSize", "totpTimeInterval", "totpTimeSteps", "totpHashAlgorithm")
	passkeyAttributes["isRecoveryCodeAllowed"], totpAttributes["isRecoveryCodeAllowed"] = true, true
	return []stepUpNode{
		{choose, secondFactorChoiceName, nil, factors},
		{chooseAgain, secondFactorChoiceName, attributes{"alwaysAsk": true}, factors},
		newRetryNode(again, chooseAgain),
		{passkey, "WebAuthnAuthenticationNode", passkeyAttributes, connections{
			outcomeSuccess: tree.Success, "recoveryCode": recovery, outcomeFailure: again, outcomeClientError: again, outcomeUnsupported: again, outcomeNoDevice: again,
		}},
		{totp, storedTokenVerifierName, totpAttributes, connections{
			mfaSuccess: tree.Success, oathRecoveryCode: recovery, mfaFailure: totpAgain, oathNotRegistered: again,
		}},
		newRetryNode(totpAgain, totp),
		{push, "PushAuthenticationSenderNode", attributes{
			"pushType": "CHALLENGE", "mandatory": true, "contextInfo": true, "captureFailure": true, "userMessage": pushMessages(),
		}, connections{pushSent: wait, pushNotRegistered: again, outcomeFailureUpper: again}},
		{wait, "PushWaitNode", attributes{"secondsToWait": 2, "exitMessage": recoveryCodeLabels()}, connections{waitDone: approval, waitExited: recovery}},
		{approval, "PushResultVerifierNode", nil, connections{pushApproved: tree.Success, pushWaiting: wait, pushDenied: tree.Failure, pushExpired: again}},
		{recovery, "RecoveryCodeCollectorDecisionNode", nil, connections{node.True: tree.Success, node.False: again}},
	}
}

// enrollmentNodes returns the nodes of the step-up journey that enrolls a passkey or an authenticator app.
func enrollmentNodes(journey map[tree.NodeID]tree.Config) []stepUpNode {
	const choose, passkey = "Passkey or authenticator app", "Create the chosen passkey"
	const scan, confirm, again, store, codes = "Scan the QR code", "Confirm the new app", "Confirm the new app again", "Store the new app", "Show recovery codes"
	return []stepUpNode{
		{id: choose, typeName: enrollmentChoiceName, next: connections{choosePasskey: passkey, chooseTOTP: scan}},
		{id: passkey, typeName: passkeyEnrollmentName, attributes: newPasskeyAttributes(journey), next: connections{
			outcomeSuccess: codes, outcomeFailure: choose, outcomeClientError: choose, outcomeUnsupported: choose,
		}},
		{scan, appEnrollmentName, attributes{"postponeDeviceProfileStorage": true, "scanQRCodeMessage": enrollmentMessages()}, connections{mfaSuccess: confirm, mfaFailure: tree.Failure}},
		{confirm, "OathTokenVerifierNode", nil, connections{mfaSuccess: store, mfaFailure: again, oathNotRegistered: tree.Failure}},
		newRetryNode(again, confirm),
		{store, "OathDeviceStorageNode", nil, connections{mfaSuccess: codes, mfaFailure: tree.Failure}},
		{codes, "RecoveryCodeDisplayNode", nil, connections{node.Next: tree.Success}},
	}
}

// passwordNodes returns the nodes of the step-up journey that asks for the user's current password.
func passwordNodes() []stepUpNode {
	const confirm, again = "Confirm the password", "Confirm the password again"
	return []stepUpNode{
		{confirm, passwordConfirmationName, nil, connections{node.True: tree.Success, node.False: again}},
		newRetryNode(again, confirm),
	}
}

func newRetryNode(id, retryTarget tree.NodeID) stepUpNode {
	return stepUpNode{id, "RetryLimitDecisionNode", attributes{"retryLimit": 4, "incrementUserAttributeOnFailure": false}, connections{outcomeRetry: retryTarget, outcomeReject: tree.Failure}}
}

// inheritAttributes returns the named attributes of the journey's nodes whose type starts with
// typePrefix, for use in a step-up journey. A stored device does not record its relying party or
// TOTP parameters, so the journey is the only source of non-default values.
func inheritAttributes(journey map[tree.NodeID]tree.Config, typePrefix string, names ...string) attributes {
	inherited := attributes{}
	for _, id := range slices.Sorted(maps.Keys(journey)) {
		for _, name := range names {
			if value, set := journey[id].Attributes[name]; set && inherited[name] == nil && strings.HasPrefix(tree.BaseType(journey[id].Type), typePrefix) {
				inherited[name] = value
			}
		}
	}
	return inherited
}

// pushMessages returns the message of the step-up push notification, by language.
func pushMessages() map[string]string {
	return map[string]string{
		"en": "Are you signing in as {{user}} at {{issuer}}?",
		"de": "Melden Sie sich gerade als {{user}} bei {{issuer}} an?",
		"fr": "Est-ce vous qui vous connectez en tant que {{user}} sur {{issuer}} ?",
		"es": "¿Está iniciando sesión como {{user}} en {{issuer}}?",
		"ar": "هل أنت من يسجِّل الدخول باسم {{user}} في {{issuer}}؟",
	}
}

// enrollmentMessages returns the message that is shown with the QR code when a user must enroll an
// authenticator app, by language.
func enrollmentMessages() map[string]string {
	return map[string]string{
		"en": "Your account needs two-factor authentication. Scan this code with your authenticator app.",
		"de": "Ihr Konto benötigt eine Zwei-Faktor-Authentifizierung. Scannen Sie diesen Code mit Ihrer Authenticator-App.",
		"fr": "Votre compte nécessite une authentification à deux facteurs. Scannez ce code avec votre application d’authentification.",
		"es": "Su cuenta necesita autenticación en dos pasos. Escanee este código con su aplicación de autenticación.",
		"ar": "يحتاج حسابك إلى المصادقة الثنائية. امسح هذا الرمز بتطبيق المصادقة.",
	}
}
