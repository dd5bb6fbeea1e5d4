package nodes

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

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

// credentialOption is one button of a credentialChoice or an enrollmentChoice.
type credentialOption struct {
	outcome         tree.Outcome
	label, provider string
}

func (n credentialChoice) listOptions(c *node.Context, texts choiceTexts) []credentialOption {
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
	texts := lookupChoiceTexts(c)
	options := n.listOptions(c, texts)
	if len(c.Answers) > 0 {
		return takePressedOption(c, options)
	}
	node.Do(c, node.Lookup{User: c.User(), BeforeChange: true})
	switch {
	case len(options) == 0:
		return nil, node.Refusal{Reason: node.Denied, Text: "the realm has disabled all sign-in methods that an invitation can set up"}
	case len(options) == 1 && options[0].outcome == choosePassword:
		return node.Goto(choosePassword), nil
	}
	return askForOption(texts.header, texts.question, texts, options), nil
}

// enrollmentChoice is the node that lets a user who must enroll a second factor choose a passkey or an
// authenticator app.
type enrollmentChoice struct{}

func enrollmentChoiceType() node.Type {
	return node.Type{
		Name: enrollmentChoiceName,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(choosePasskey, chooseTOTP)
			return enrollmentChoice{}, nil
		},
	}
}

// Process takes the outcome "passkey" or "totp". It asks only a browser, and only if the realm's switch enables passkeys.
// Other clients may expect the QR code at once.
func (enrollmentChoice) Process(c *node.Context) (node.Action, error) {
	texts := lookupChoiceTexts(c)
	options := []credentialOption{{outcome: choosePasskey, label: texts.passkey}, {outcome: chooseTOTP, label: texts.app}}
	switch {
	case len(c.Answers) > 0:
		return takePressedOption(c, options)
	case c.Settings.SignIn[realm.MethodPasskey] != realm.Enabled, !isFromBrowser(c.Request), !slices.ContainsFunc(webAuthnConfig{}.relyingParty(c).Origins, allowsPasskeys):
		return node.Goto(chooseTOTP), nil
	}
	return askForOption(texts.factorHeader, texts.factorQuestion, texts, options), nil
}

// isFromBrowser reports whether a request has a header that browsers add, on a secure page, to a POST or to a navigation.
func isFromBrowser(r *node.Request) bool {
	return r.Headers["Origin"] != nil || r.Headers["Sec-Fetch-Dest"] != nil
}

// allowsPasskeys reports whether browsers create passkeys at an origin, which needs HTTPS and a host name, or localhost.
func allowsPasskeys(origin string) bool {
	u, err := url.Parse(origin)
	if err != nil {
		return false
	}
	_, err = netip.ParseAddr(u.Hostname())
	return err != nil && u.Scheme == "https" || strings.HasSuffix("."+u.Hostname(), ".localhost")
}

// takePressedOption takes the outcome of the button that answers askForOption.
func takePressedOption(c *node.Context, options []credentialOption) (node.Action, error) {
	pressed, err := c.Answer(1).Index(0, len(options))
	if err != nil {
		return nil, err
	}
	if provider := options[pressed].provider; provider != "" {
		c.State.PutShared(keySelectedProvider, provider)
	}
	return node.Goto(options[pressed].outcome), nil
}

// askForOption returns the prompt with a button for each option.
func askForOption(header, question string, texts choiceTexts, options []credentialOption) node.Ask {
	labels := make([]string, len(options))
	for i, option := range options {
		labels[i] = option.label
		if option.outcome == choosePasskey {
			question += " " + texts.aboutPasskeys
		}
	}
	return node.Ask{Header: header, Callbacks: []callback.Callback{
		callback.NewTextOutput(callback.Information, question),
		callback.NewConfirmation(callback.Information, labels, 0, 0),
	}}
}

// choiceTexts holds the translated strings of invitations and of the choice of a second factor for one language.
type choiceTexts struct {
	header, question, aboutPasskeys, password, passkey, signInWith string
	factorHeader, factorQuestion, app                              string
}

func lookupChoiceTexts(c *node.Context) choiceTexts {
	all := map[string]choiceTexts{
		"en": {
			header: "Set up your account", question: "How do you want to sign in?", aboutPasskeys: "A passkey uses your fingerprint, face or screen lock.",
			password: "Choose a password", passkey: "Create a passkey", signInWith: "Sign in with %s",
			factorHeader: "Set up two-factor authentication", factorQuestion: "Your account needs a second factor.", app: "Set up an authenticator app",
		},
		"de": {
			header: "Richten Sie Ihr Konto ein", question: "Wie möchten Sie sich anmelden?", aboutPasskeys: "Ein Passkey nutzt Ihren Fingerabdruck, Ihr Gesicht oder Ihre Displaysperre.",
			password: "Passwort wählen", passkey: "Passkey erstellen", signInWith: "Mit %s anmelden",
			factorHeader: "Zwei-Faktor-Authentifizierung einrichten", factorQuestion: "Ihr Konto benötigt einen zweiten Faktor.", app: "Authenticator-App einrichten",
		},
		"fr": {
			header: "Configurez votre compte", question: "Comment voulez-vous vous connecter ?", aboutPasskeys: "Une clé d’accès utilise votre empreinte, votre visage ou le verrouillage de l’écran.",
			password: "Choisir un mot de passe", passkey: "Créer une clé d’accès", signInWith: "Se connecter avec %s",
			factorHeader: "Configurez l’authentification à deux facteurs", factorQuestion: "Votre compte nécessite un second facteur.", app: "Configurer une application d’authentification",
		},
		"es": {
			header: "Configure su cuenta", question: "¿Cómo quiere iniciar sesión?", aboutPasskeys: "Una llave de acceso usa su huella, su cara o el bloqueo de pantalla.",
			password: "Elegir una contraseña", passkey: "Crear una llave de acceso", signInWith: "Iniciar sesión con %s",
			factorHeader: "Configure la autenticación en dos pasos", factorQuestion: "Su cuenta necesita un segundo factor.", app: "Configurar una aplicación de autenticación",
		},
		"ar": {
			header: "إعداد حسابك", question: "كيف تريد تسجيل الدخول؟", aboutPasskeys: "يستخدم مفتاح المرور بصمتك أو وجهك أو قفل الشاشة.",
			password: "اختيار كلمة مرور", passkey: "إنشاء مفتاح مرور", signInWith: "تسجيل الدخول باستخدام %s",
			factorHeader: "إعداد المصادقة الثنائية", factorQuestion: "يحتاج حسابك إلى عامل ثانٍ.", app: "إعداد تطبيق مصادقة",
		},
	}
	return all[node.PickLanguage(all, c.Request.Locales)]
}
