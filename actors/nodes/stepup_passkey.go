package nodes

import (
	"maps"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// passkeyEnrollmentName is the name of the node type that creates a passkey during step-up authentication.
const passkeyEnrollmentName = "PasskeyEnrollmentNode"

// requiredPasskeyNodes returns the nodes of the step-up journey that accepts only a passkey or a recovery code.
func requiredPasskeyNodes(journey map[tree.NodeID]tree.Config) []stepUpNode {
	const passkey, again, recovery = "Required passkey", "Try the required passkey again", "Recovery code for the required passkey"
	settings := inheritAttributes(journey, "WebAuthn", "relyingPartyDomain", "origins", "asScript")
	settings["isRecoveryCodeAllowed"] = true
	return []stepUpNode{
		{id: passkey, typeName: "WebAuthnAuthenticationNode", attributes: settings, next: connections{
			outcomeSuccess: tree.Success, outcomeRecoveryCode: recovery,
			outcomeFailure: recovery, outcomeClientError: recovery, outcomeUnsupported: recovery, outcomeNoDevice: tree.Failure,
		}},
		{id: recovery, typeName: "RecoveryCodeCollectorDecisionNode", next: connections{node.True: tree.Success, node.False: again}},
		newRetryNode(again, passkey),
	}
}

// newPasskeyNodes returns the nodes of the step-up journey that enrolls a passkey.
func newPasskeyNodes(journey map[tree.NodeID]tree.Config) []stepUpNode {
	const create, again, codes = "Create the required passkey", "Create the required passkey again", "Show the passkey's recovery codes"
	return []stepUpNode{
		{id: create, typeName: passkeyEnrollmentName, attributes: newPasskeyAttributes(journey), next: connections{
			outcomeSuccess: codes, outcomeFailure: again, outcomeClientError: again, outcomeUnsupported: tree.Failure,
		}},
		newRetryNode(again, create),
		{id: codes, typeName: "RecoveryCodeDisplayNode", next: connections{node.Next: tree.Success}},
	}
}

// newPasskeyAttributes returns the settings of a node that creates a passkey during the given journey.
func newPasskeyAttributes(journey map[tree.NodeID]tree.Config) attributes {
	settings := inheritAttributes(journey, "WebAuthn", "relyingPartyDomain", "origins", "asScript")
	maps.Copy(settings, attributes{"requiresResidentKey": true, "userVerificationRequirement": "REQUIRED"})
	return settings
}

// passkeyEnrollment is a WebAuthn Registration node that says why it asks, and uses the realm's or the server's name.
type passkeyEnrollment struct{ webAuthnRegistration }

func passkeyEnrollmentType() node.Type {
	t := webAuthnRegistrationType()
	t.Name = passkeyEnrollmentName
	t.New = func(c *node.Config) (node.Node, error) {
		n, err := newWebAuthnRegistration(c)
		registration, _ := n.(webAuthnRegistration)
		return passkeyEnrollment{webAuthnRegistration: registration}, err
	}
	return t
}

// Process asks the browser to create a passkey, and stores it.
func (n passkeyEnrollment) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		n.relyingPartyName = serverName(c)
	}
	action, err := n.webAuthnRegistration.Process(c)
	if ask, prompts := action.(node.Ask); prompts {
		ask.Header = c.Localize(map[string]string{
			"en": "Your account needs a passkey", "de": "Ihr Konto benötigt einen Passkey", "fr": "Votre compte nécessite une clé d’accès",
			"es": "Su cuenta necesita una llave de acceso", "ar": "يحتاج حسابك إلى مفتاح مرور",
		}, "")
		return ask, err
	}
	return action, err
}
