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

// The names of the step-up trees and of their nodes are stored in waiting journeys, and must stay the
// same in later releases. No realm's tree can have a name with a slash.
const (
	stepUpSecondFactor = "sojourn/SecondFactor"
	stepUpEnrollment   = "sojourn/Enrollment"
	stepUpPassword     = "sojourn/Password"
)

type (
	attributes  = map[string]any
	connections = map[tree.Outcome]tree.NodeID
)

// stepUpNode is a node of a step-up tree. Its ID is also the name that operators see.
type stepUpNode struct {
	id         tree.NodeID
	typeName   string
	attributes attributes
	next       connections
}

// stepUpTrees returns the function that makes the step-up trees for a journey.
func stepUpTrees(public *node.Registry) func(map[tree.NodeID]tree.Config) node.StepUps {
	all := []node.Type{secondFactorChoiceType(), storedTokenVerifierType(), appEnrollmentType(), passwordConfirmationType()}
	for _, t := range public.Types() {
		all = append(all, *t)
	}
	types := node.NewRegistry(all...)
	return func(journey map[tree.NodeID]tree.Config) node.StepUps {
		set := &tree.Set{Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
		addStepUpTree(set, stepUpSecondFactor, secondFactorNodes(journey))
		addStepUpTree(set, stepUpEnrollment, enrollmentNodes())
		addStepUpTree(set, stepUpPassword, passwordNodes())
		return node.StepUps{Set: set, Types: types, Trees: map[account.Gap]string{
			account.NeedsSecondFactor: stepUpSecondFactor, account.NeedsEnrollment: stepUpEnrollment, account.NeedsPassword: stepUpPassword,
		}}
	}
}

// addStepUpTree adds a tree whose entry is the first node.
func addStepUpTree(set *tree.Set, name string, all []stepUpNode) {
	t := &tree.Tree{Name: name, Entry: all[0].id, Nodes: map[tree.NodeID]tree.Vertex{}, Enabled: true}
	for _, n := range all {
		config := tree.Config{ID: n.id, Type: n.typeName, Attributes: map[string]json.RawMessage{}}
		for attribute, value := range n.attributes {
			config.Attributes[attribute] = json.RawMessage(literal(value))
		}
		t.Nodes[n.id], set.Nodes[n.id] = tree.Vertex{Type: n.typeName, DisplayName: string(n.id), Connections: n.next}, config
	}
	set.Trees[name] = t
}

// secondFactorNodes asks for any second factor that the account has, or for a recovery code.
func secondFactorNodes(journey map[tree.NodeID]tree.Config) []stepUpNode {
	const (
		choose, chooseAgain, again     = "Choose a second factor", "Choose another second factor", "Try another second factor"
		passkey, totp, totpAgain       = "Passkey", "TOTP code", "Try another TOTP code"
		push, wait, approval, recovery = "Send a push notification", "Wait for the phone", "Push approval", "Recovery code"
	)
	factors := connections{choosePasskey: passkey, chooseTOTP: totp, choosePush: push, chooseRecovery: recovery}
	passkeyAttributes := borrowAttributes(journey, "WebAuthn", "relyingPartyDomain", "origins", "asScript")
	totpAttributes := borrowAttributes(journey, "Oath", "algorithm", "hotpWindowSize", "totpTimeInterval", "totpTimeSteps", "totpHashAlgorithm")
	passkeyAttributes["isRecoveryCodeAllowed"], totpAttributes["isRecoveryCodeAllowed"] = true, true
	return []stepUpNode{
		{choose, secondFactorChoiceName, nil, factors},
		{chooseAgain, secondFactorChoiceName, attributes{"alwaysAsk": true}, factors},
		retryNode(again, chooseAgain),
		{passkey, "WebAuthnAuthenticationNode", passkeyAttributes, connections{
			passed: tree.Success, "recoveryCode": recovery, failed: again, faulty: again, unsupported: again, noDevice: again,
		}},
		{totp, storedTokenVerifierName, totpAttributes, connections{
			succeeded: tree.Success, byRecovery: recovery, unsuccessful: totpAgain, unregistered: again,
		}},
		retryNode(totpAgain, totp),
		{push, "PushAuthenticationSenderNode", attributes{
			"pushType": "CHALLENGE", "mandatory": true, "contextInfo": true, "captureFailure": true, "userMessage": pushQuestions(),
		}, connections{pushSent: wait, noPhone: again, failure: again}},
		{wait, "PushWaitNode", attributes{"secondsToWait": 2, "exitMessage": recoveryCodeLabels()}, connections{waitDone: approval, waitExited: recovery}},
		{approval, "PushResultVerifierNode", nil, connections{pushApproved: tree.Success, pushWaiting: wait, pushDenied: tree.Failure, pushExpired: again}},
		{recovery, "RecoveryCodeCollectorDecisionNode", nil, connections{node.True: tree.Success, node.False: again}},
	}
}

// enrollmentNodes has the user set up an authenticator app, which works with every client.
func enrollmentNodes() []stepUpNode {
	const scan, confirm, again, store, codes = "Scan the QR code", "Confirm the new app", "Confirm the new app again", "Store the new app", "Show recovery codes"
	return []stepUpNode{
		{scan, appEnrollmentName, attributes{"postponeDeviceProfileStorage": true, "scanQRCodeMessage": enrollmentMessages()}, connections{succeeded: confirm, unsuccessful: tree.Failure}},
		{confirm, "OathTokenVerifierNode", nil, connections{succeeded: store, unsuccessful: again, unregistered: tree.Failure}},
		retryNode(again, confirm),
		{store, "OathDeviceStorageNode", nil, connections{succeeded: codes, unsuccessful: tree.Failure}},
		{codes, "RecoveryCodeDisplayNode", nil, connections{node.Next: tree.Success}},
	}
}

func passwordNodes() []stepUpNode {
	const confirm, again = "Confirm the password", "Confirm the password again"
	return []stepUpNode{
		{confirm, passwordConfirmationName, nil, connections{node.True: tree.Success, node.False: again}},
		retryNode(again, confirm),
	}
}

func retryNode(id, then tree.NodeID) stepUpNode {
	return stepUpNode{id, "RetryLimitDecisionNode", attributes{"retryLimit": 4, "incrementUserAttributeOnFailure": false}, connections{retry: then, reject: tree.Failure}}
}

// borrowAttributes returns attributes of the journey's own nodes whose type begins with a prefix. A
// device does not store its relying party or its TOTP parameters, so a journey that registers devices
// with other values than the defaults is the only source for them.
func borrowAttributes(journey map[tree.NodeID]tree.Config, typePrefix string, names ...string) attributes {
	borrowed := attributes{}
	for _, id := range slices.Sorted(maps.Keys(journey)) {
		for _, name := range names {
			if value, set := journey[id].Attributes[name]; set && borrowed[name] == nil && strings.HasPrefix(tree.BaseType(journey[id].Type), typePrefix) {
				borrowed[name] = value
			}
		}
	}
	return borrowed
}

func pushQuestions() map[string]string {
	return map[string]string{
		"en": "Are you signing in as {{user}} at {{issuer}}?",
		"de": "Melden Sie sich gerade als {{user}} bei {{issuer}} an?",
		"fr": "Est-ce vous qui vous connectez en tant que {{user}} sur {{issuer}} ?",
		"es": "¿Está iniciando sesión como {{user}} en {{issuer}}?",
		"ar": "هل أنت من يسجِّل الدخول باسم {{user}} في {{issuer}}؟",
	}
}

func enrollmentMessages() map[string]string {
	return map[string]string{
		"en": "Your account needs two-factor authentication. Scan this code with your authenticator app.",
		"de": "Ihr Konto benötigt eine Zwei-Faktor-Authentifizierung. Scannen Sie diesen Code mit Ihrer Authenticator-App.",
		"fr": "Votre compte nécessite une authentification à deux facteurs. Scannez ce code avec votre application d’authentification.",
		"es": "Su cuenta necesita autenticación en dos pasos. Escanee este código con su aplicación de autenticación.",
		"ar": "يحتاج حسابك إلى المصادقة الثنائية. امسح هذا الرمز بتطبيق المصادقة.",
	}
}
