package nodes

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Names of the node types that only the journey for invitations uses.
const (
	invitationCheckName  = "InvitationCheckNode"
	credentialChoiceName = "CredentialChoiceNode"
	firstPasswordName    = "FirstPasswordNode"
)

// choosePassword is the outcome of a credentialChoice node when the invited user chooses a password
// rather than a passkey.
const choosePassword tree.Outcome = "password"

// errInvalidInvitation ends a login whose link is not a pending invitation. It is the same for an unknown
// user, which prevents account enumeration.
var errInvalidInvitation = node.Refusal{ //nolint:gochecknoglobals // sentinel error
	Reason: node.Revoked, Text: "the invitation is unknown, was accepted, replaced or revoked, or has expired",
}

// newInvitationBuilder returns the function that builds the journey in which an invited user chooses a
// password, a passkey or an identity provider.
func newInvitationBuilder(publicTypes *node.Registry) node.InvitationBuilder {
	types := publicTypes.Extend(invitationCheckType(), credentialChoiceType(), firstPasswordType(), firstLinkType()).WithStepUps(newStepUpBuilder(publicTypes))
	return func(siteName string, loginNodes map[tree.NodeID]tree.Config) (*tree.Set, *node.Registry) {
		names, nodes := map[tree.NodeID]string{}, invitationNodes(siteName, loginNodes)
		for i, n := range nodes { // a main journey needs UUIDs as node IDs
			nodes[i].id = tree.DerivedID(tree.InvitationJourney, string(n.id))
			names[nodes[i].id] = string(n.id)
			for outcome, next := range n.next {
				if next != tree.Success && next != tree.Failure {
					n.next[outcome] = tree.DerivedID(tree.InvitationJourney, string(next))
				}
			}
		}
		set := &tree.Set{Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
		addStepUpTree(set, tree.InvitationJourney, nodes)
		t := set.Trees[tree.InvitationJourney]
		for id, vertex := range t.Nodes {
			vertex.DisplayName = names[id]
			t.Nodes[id] = vertex
		}
		t.MustRun = true
		return set, types
	}
}

// invitationNodes returns the nodes of the journey for invitations. It offers a passkey only if one of
// loginNodes lets users sign in with only a passkey, because the user could not sign in again
// otherwise. The same holds for identity providers.
func invitationNodes(siteName string, loginNodes map[tree.NodeID]tree.Config) []stepUpNode {
	const check, choose, password, store, passkey, codes = "Check the invitation", "Password or passkey", "Choose a password", "Store the password", "Create a passkey", "Show recovery codes"
	passkeyLogins := maps.Clone(loginNodes)
	maps.DeleteFunc(passkeyLogins, func(_ tree.NodeID, c tree.Config) bool {
		usernameless := string(c.Attributes["requiresResidentKey"]) == "true" || string(c.Attributes["residentKeyRequirement"]) == `"REQUIRED"`
		return tree.BaseType(c.Type) != "WebAuthnAuthenticationNode" || !usernameless
	})
	registration := inheritAttributes(passkeyLogins, "WebAuthn", "relyingPartyDomain", "origins", "asScript")
	maps.Copy(registration, attributes{"relyingPartyName": siteName, "requiresResidentKey": true, "userVerificationRequirement": "REQUIRED"})
	offers := attributes{"offerPasskey": len(passkeyLogins) > 0}
	choices := connections{choosePassword: password, choosePasskey: passkey}
	var providerNodes []stepUpNode
	if slices.ContainsFunc(slices.Collect(maps.Values(loginNodes)), isProviderHandler) {
		offers["offerProviders"] = true
		choices[chooseProvider] = "Sign in at the identity provider"
		providerNodes = invitationProviderNodes(choices[chooseProvider], choose)
	}
	return append([]stepUpNode{
		{check, invitationCheckName, nil, connections{node.Next: choose}},
		{choose, credentialChoiceName, offers, choices},
		{password, firstPasswordName, attributes{"validateInput": true}, connections{node.Next: store}},
		{store, "PatchObjectNode", nil, connections{outcomePatched: tree.Success, outcomeFailureUpper: password}},
		{passkey, "WebAuthnRegistrationNode", registration, connections{outcomeSuccess: codes, outcomeFailure: choose, outcomeClientError: choose, outcomeUnsupported: choose}},
		{codes, "RecoveryCodeDisplayNode", nil, connections{node.Next: tree.Success}},
	}, providerNodes...)
}

func isProviderHandler(c tree.Config) bool {
	return strings.HasPrefix(tree.BaseType(c.Type), "SocialProviderHandlerNode")
}

// invitationCheck is the node that validates the invitation in the login's first request, and
// identifies its user. It changes nothing, so opening an invitation does not use it up.
type invitationCheck struct{}

func invitationCheckType() node.Type {
	return node.Type{Name: invitationCheckName, New: func(*node.Config) (node.Node, error) { return invitationCheck{}, nil }}
}

// Process continues as the invited user, or fails the login if the invitation is not pending.
func (invitationCheck) Process(c *node.Context) (node.Action, error) {
	name, secret, ok := account.ParseInvitationToken(strings.Join(c.Request.Headers[node.InvitationHeader], ","))
	if !ok {
		return nil, errInvalidInvitation
	}
	found := node.Do(c, node.Lookup{User: name})
	invitation, _ := account.PendingInvitation(found.Identity, c.Settings, c.Now)
	if !invitation.Matches(secret.String()) {
		return nil, errInvalidInvitation
	}
	setIdentifiedUser(c, found.Identity, found.UniversalID)
	c.State.PutShared(node.KeyUsername, found.Identity.Name)
	c.State.PutShared(node.KeyInvitation, secret.String())
	c.Verified(found.Identity.Name, account.EmailLink)
	if invitation.Emailed {
		c.VerifiedEmail = firstAttributeValue(found.Identity, identity.AttributeEmail)
	}
	return node.Goto(node.Next), nil
}

// credentialChoice is the node that lets an invited user choose how to sign in.
type credentialChoice struct{ offerPasskey, offerProviders bool }

func credentialChoiceType() node.Type {
	return node.Type{
		Name: credentialChoiceName,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(choosePassword, choosePasskey, chooseProvider)
			return credentialChoice{offerPasskey: c.Bool("offerPasskey", "Offer Passkey"), offerProviders: c.Bool("offerProviders", "Offer Providers")}, nil
		},
	}
}

// credentialOption is one button of a credentialChoice.
type credentialOption struct {
	outcome         tree.Outcome
	label, provider string
}

func (n credentialChoice) listOptions(c *node.Context, texts invitationTexts) []credentialOption {
	var options []credentialOption
	if !c.Settings.SignIn.IsDisabled(realm.MethodPassword) {
		options = append(options, credentialOption{outcome: choosePassword, label: texts.password})
	}
	if n.offerPasskey && !c.Settings.SignIn.IsDisabled(realm.MethodPasskey) {
		options = append(options, credentialOption{outcome: choosePasskey, label: texts.passkey})
	}
	for _, p := range c.Settings.IdentityProviders {
		if n.offerProviders && !p.Disabled && !c.Settings.SignIn.IsDisabled(realm.MethodProviders) {
			options = append(options, credentialOption{outcome: chooseProvider, label: fmt.Sprintf(texts.signInWith, p.DisplayName()), provider: p.Name})
		}
	}
	return options
}

// Process takes the outcome "password", "passkey" or "provider". A user who has a second factor is asked for it first.
func (n credentialChoice) Process(c *node.Context) (node.Action, error) {
	texts := lookupInvitationTexts(c)
	options := n.listOptions(c, texts)
	if len(c.Answers) > 0 {
		pressed, err := c.Answer(1).Index(0, len(options))
		if err != nil {
			return nil, err
		}
		c.State.PutShared(keySelectedProvider, options[pressed].provider)
		return node.Goto(options[pressed].outcome), nil
	}
	node.Do(c, node.Lookup{User: c.User(), BeforeChange: true})
	switch {
	case len(options) == 0:
		return nil, node.Refusal{Reason: node.Denied, Text: "the realm has disabled all sign-in methods that an invitation can set up"}
	case len(options) == 1 && options[0].outcome == choosePassword:
		return node.Goto(choosePassword), nil
	}
	question := texts.question
	labels := make([]string, len(options))
	for i, option := range options {
		labels[i] = option.label
		if option.outcome == choosePasskey {
			question = texts.question + " " + texts.aboutPasskeys
		}
	}
	return node.Ask{Header: texts.header, Callbacks: []callback.Callback{
		callback.NewTextOutput(callback.Information, question),
		callback.NewConfirmation(callback.Information, labels, 0, 0),
	}}, nil
}

// firstPassword is a Platform Password node with the heading of an invitation.
type firstPassword struct{ node.Node }

func firstPasswordType() node.Type {
	t := validatedPasswordType()
	newPassword := t.New
	t.Name = firstPasswordName
	t.New = func(c *node.Config) (node.Node, error) {
		n, err := newPassword(c)
		return firstPassword{n}, err
	}
	return t
}

// Process prompts for a new password until it meets the realm's password policy.
func (n firstPassword) Process(c *node.Context) (node.Action, error) {
	action, err := n.Node.Process(c)
	if ask, prompts := action.(node.Ask); prompts {
		ask.Header = lookupInvitationTexts(c).password
		return ask, err
	}
	return action, err
}

// invitationTexts holds the translated strings of the invitation journey for one language.
type invitationTexts struct{ header, question, aboutPasskeys, password, passkey, signInWith string }

func lookupInvitationTexts(c *node.Context) invitationTexts {
	all := map[string]invitationTexts{
		"en": {
			header: "Set up your account", question: "How do you want to sign in?", aboutPasskeys: "A passkey uses your fingerprint, face or screen lock.",
			password: "Choose a password", passkey: "Create a passkey", signInWith: "Sign in with %s",
		},
		"de": {
			header: "Richten Sie Ihr Konto ein", question: "Wie möchten Sie sich anmelden?", aboutPasskeys: "Ein Passkey nutzt Ihren Fingerabdruck, Ihr Gesicht oder Ihre Displaysperre.",
			password: "Passwort wählen", passkey: "Passkey erstellen", signInWith: "Mit %s anmelden",
		},
		"fr": {
			header: "Configurez votre compte", question: "Comment voulez-vous vous connecter ?", aboutPasskeys: "Une clé d’accès utilise votre empreinte, votre visage ou le verrouillage de l’écran.",
			password: "Choisir un mot de passe", passkey: "Créer une clé d’accès", signInWith: "Se connecter avec %s",
		},
		"es": {
			header: "Configure su cuenta", question: "¿Cómo quiere iniciar sesión?", aboutPasskeys: "Una llave de acceso usa su huella, su cara o el bloqueo de pantalla.",
			password: "Elegir una contraseña", passkey: "Crear una llave de acceso", signInWith: "Iniciar sesión con %s",
		},
		"ar": {
			header: "إعداد حسابك", question: "كيف تريد تسجيل الدخول؟", aboutPasskeys: "يستخدم مفتاح المرور بصمتك أو وجهك أو قفل الشاشة.",
			password: "اختيار كلمة مرور", passkey: "إنشاء مفتاح مرور", signInWith: "تسجيل الدخول باستخدام %s",
		},
	}
	return all[node.PickLanguage(all, c.Request.Locales)]
}
