package nodes

import (
	"errors"
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Names of the node types that only the built-in step-up journeys use.
const (
	secondFactorChoiceName   = "SecondFactorChoiceNode"
	storedTokenVerifierName  = "StoredTokenVerifierNode"
	enrollmentChoiceName     = "EnrollmentChoiceNode"
	appEnrollmentName        = "AppEnrollmentNode"
	passwordConfirmationName = "PasswordConfirmationNode"
)

// Outcomes of a secondFactorChoice.
const (
	choosePasskey  tree.Outcome = "passkey"
	chooseTOTP     tree.Outcome = "totp"
	choosePush     tree.Outcome = "push"
	chooseRecovery tree.Outcome = "recovery"
)

// secondFactorChoice is the node that lets the user choose among the account's second factors and a
// recovery code. If the account has only one kind of second factor, the node selects it without
// prompting, unless alwaysAsk is set.
type secondFactorChoice struct{ alwaysAsk bool }

// secondFactorChoiceType returns the node type that lets the user choose which second factor to
// use. Only the built-in step-up authentication journeys use it.
func secondFactorChoiceType() node.Type {
	return node.Type{
		Name: secondFactorChoiceName,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(keyOfferedFactors)
			c.Outcomes(choosePasskey, chooseTOTP, choosePush, chooseRecovery)
			return secondFactorChoice{alwaysAsk: c.Bool("alwaysAsk", "Always Ask")}, nil
		},
	}
}

// keyOfferedFactors is the state key for the outcomes that the user was offered, in display order.
const keyOfferedFactors = "offeredSecondFactors"

// Process lets the user choose one of the account's second factors or a recovery code, and takes
// the outcome "passkey", "totp", "push" or "recovery". If the account has only one kind of second
// factor, it is selected without prompting, unless n.alwaysAsk is set.
func (n secondFactorChoice) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		offered, _ := c.State.Get(keyOfferedFactors).([]any)
		i, err := c.Answer(0).Index(0, len(offered))
		if err != nil {
			return nil, err
		}
		c.State.Remove(keyOfferedFactors)
		chosen, _ := offered[i].(string)
		return node.Goto(chosen), nil
	}
	c.State.Remove(node.KeyPushMessageID) // forget any earlier push notification that the user stopped waiting for
	offered := usableSecondFactors(node.Do(c, node.Lookup{User: c.User()}).Identity)
	switch {
	case len(offered) == 0:
		return nil, errors.New("the user has a second factor that cannot be read: check the LDAP directory's access rules, import it unencrypted, or remove it")
	case len(offered) == 1 && !n.alwaysAsk:
		return node.Goto(offered[0]), nil
	}
	offered = append(offered, string(chooseRecovery))
	labels := make([]string, len(offered))
	for i, outcome := range offered {
		labels[i] = c.Localize(secondFactorLabels()[tree.Outcome(outcome)], outcome)
	}
	c.State.PutShared(keyOfferedFactors, toAnySlice(offered))
	return node.Ask{Callbacks: []callback.Callback{callback.NewChoice(c.Localize(secondFactorPrompts(), ""), labels, 0)}}, nil
}

// usableSecondFactors returns the outcome ("passkey", "totp" or "push") for each kind of second
// factor of which the user has a readable device.
func usableSecondFactors(user identity.Identity) []string {
	kinds := map[string]factor.Kind{string(choosePasskey): factor.WebAuthn, string(chooseTOTP): factor.OATH, string(choosePush): factor.Push}
	return slices.DeleteFunc([]string{string(choosePasskey), string(chooseTOTP), string(choosePush)}, func(outcome string) bool {
		return len(factor.Devices(user, kinds[outcome])) == 0
	})
}

// storedOATHVerifierType returns a variant of the OATH Token Verifier node that accepts codes only
// from stored authenticator apps, and not from one that the login is enrolling.
func storedOATHVerifierType() node.Type {
	t := oathVerifierType()
	newVerifier := t.New
	t.Name = storedTokenVerifierName
	t.New = func(c *node.Config) (node.Node, error) {
		n, err := newVerifier(c)
		verifier, _ := n.(oathVerifier)
		verifier.storedOnly = true
		return verifier, err
	}
	return t
}

// appEnrollment is an OATH Registration node whose issuer is the realm's name, or else the server's.
type appEnrollment struct{ oathRegistration }

// appEnrollmentType returns the node type that enrolls an authenticator app during step-up
// authentication.
func appEnrollmentType() node.Type {
	t := oathRegistrationType()
	newRegistration := t.New
	t.Name = appEnrollmentName
	t.New = func(c *node.Config) (node.Node, error) {
		n, err := newRegistration(c)
		registration, _ := n.(oathRegistration)
		return appEnrollment{registration}, err
	}
	return t
}

// Process enrolls an authenticator app by showing a QR code. The outcome reports success or failure.
func (n appEnrollment) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		n.issuer = serverName(c)
	}
	return n.oathRegistration.Process(c)
}

// passwordConfirmation is the node that prompts for the user's current password and verifies it. It
// does not put the password into the login state, which may hold a new password that the journey is
// about to store.
type passwordConfirmation struct{}

// passwordConfirmationType returns the node type that asks for the user's current password and
// verifies it during step-up authentication.
func passwordConfirmationType() node.Type {
	return node.Type{
		Name: passwordConfirmationName,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return passwordConfirmation{}, nil
		},
	}
}

// Process prompts for the user's current password, and takes the outcome "true" if it is correct
// and "false" otherwise. The password is not saved in the login state.
func (passwordConfirmation) Process(c *node.Context) (node.Action, error) {
	password := ""
	if len(c.Answers) > 0 {
		var err error
		if password, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
	}
	if password == "" {
		return node.Ask{Callbacks: []callback.Callback{callback.NewPassword("Password")}, Header: c.Localize(passwordHeaders(), "")}, nil
	}
	result := node.Do(c, node.Authenticate{User: c.User(), Password: identity.Secret(password), Lockout: c.Settings.Lockout})
	if result.Verdict != identity.Match {
		return node.Goto(node.False), nil
	}
	c.Verified(result.Identity.Name, account.Password)
	return node.Goto(node.True), nil
}

// secondFactorPrompts returns the prompt for choosing a second factor, by language.
func secondFactorPrompts() map[string]string {
	return map[string]string{
		"en": "Choose how to confirm your identity", "de": "Wählen Sie, wie Sie Ihre Identität bestätigen", "fr": "Choisissez comment confirmer votre identité",
		"es": "Elija cómo confirmar su identidad", "ar": "اختر طريقة تأكيد هويتك",
	}
}

// secondFactorLabels returns the label of each option in the choice of a second factor, by outcome
// and then by language.
func secondFactorLabels() map[tree.Outcome]map[string]string {
	return map[tree.Outcome]map[string]string{
		choosePasskey: {
			"en": "Use a passkey", "de": "Passkey verwenden", "fr": "Utiliser une clé d’accès", "es": "Usar una llave de acceso", "ar": "استخدام مفتاح مرور",
		},
		chooseTOTP: {
			"en": "Use your authenticator app", "de": "Authenticator-App verwenden", "fr": "Utiliser votre application d’authentification",
			"es": "Usar su aplicación de autenticación", "ar": "استخدام تطبيق المصادقة",
		},
		choosePush: {
			"en": "Approve on your phone", "de": "Am Telefon bestätigen", "fr": "Approuver sur votre téléphone", "es": "Aprobar en su teléfono", "ar": "الموافقة من هاتفك",
		},
		chooseRecovery: recoveryCodeLabels(),
	}
}

// recoveryCodeLabels returns the label "Use a recovery code", by language.
func recoveryCodeLabels() map[string]string {
	return map[string]string{
		"en": "Use a recovery code", "de": "Wiederherstellungscode verwenden", "fr": "Utiliser un code de récupération",
		"es": "Usar un código de recuperación", "ar": "استخدام رمز استرداد",
	}
}

// passwordHeaders returns the heading of the password confirmation page, by language.
func passwordHeaders() map[string]string {
	return map[string]string{
		"en": "Enter your current password", "de": "Geben Sie Ihr aktuelles Passwort ein", "fr": "Saisissez votre mot de passe actuel",
		"es": "Escriba su contraseña actual", "ar": "أدخل كلمة المرور الحالية",
	}
}
