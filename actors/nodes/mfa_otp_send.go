package nodes

import (
	"cmp"
	"fmt"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/mail"
	"sojourn/internal/users/identity"
)

// otpSender is the node that sends the login's one-time password by email or SMS. If there is no
// recipient, it continues as if the code had been sent, which prevents account enumeration.
type otpSender struct {
	findRecipient func(c *node.Context) otpRecipient
	method        account.Method
	subject, body map[string]string
	defaultBody   func(locales []string) string
	server        mail.Server
	passwordLabel string // name of the operator-configured secret that holds the SMTP password
	webhook       string // name of the webhook that delivers the message instead of an SMTP server
}

const (
	// placeholderSMTPHost is the host name in nodes whose SMTP server was never configured.
	placeholderSMTPHost = "mail.example.com"
	// defaultGatewayClass is PingAM's Java class for sending codes by email, and the default of the
	// node attribute smsGatewayImplementationClass. Any other value of that attribute is treated as
	// the name of a webhook.
	defaultGatewayClass = "com.sun.identity.authentication.modules.hotp.DefaultSMSGatewayImpl"
)

// otpEmailSenderType returns the OTP Email Sender node type, which emails the login's one-time
// password to the user.
func otpEmailSenderType() node.Type {
	return node.Type{
		Name:  "OneTimePasswordSmtpSenderNode",
		Title: "OTP Email Sender",
		Help:  describeOTPEmailSender(),
		New: func(c *node.Config) (node.Node, error) {
			n := newOTPSender(c, "mail")
			attribute := c.SendsTo(account.ByEmail, cmp.Or(c.String("emailAttribute", "Email Attribute Name", node.Default("mail")), "mail"))
			n.subject = c.StringMap("emailSubject", "The subject of the email")
			n.body = c.StringMap("emailContent", "The content of the email")
			n.method, n.findRecipient = account.EmailCode, func(c *node.Context) otpRecipient { return findEmailRecipient(c, attribute) }
			n.defaultBody = func(locales []string) string {
				return node.Localize(otpBodies(), locales, "") + "\n\n" + node.Localize(otpWarnings(), locales, "")
			}
			c.Inputs(node.KeyEmail)
			c.Always(fact.IdentifiedOrFoundBy(attributeUserName), fact.AddressIn(attribute), fact.AddressIn(node.KeyEmail), fact.SendsCode)
			return n, nil
		},
	}
}

func describeOTPEmailSender() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Sends the one-time password from the HOTP Generator node by email. " +
			"The node uses the email address that the journey has collected, or else the one in the user's profile. " +
			"If there is none, the login continues as if the code had been sent.",
		Attributes: node.MergeMaps(describeOTPSenderAttributes(), map[string]string{
			"passwordPurpose": "A label for reading the SMTP password from `scripts.values`. " +
				"With the label `LABEL`, the value is named `am.authentication.nodes.otp.mail.LABEL.password`.",
			"emailAttribute": "The attribute that contains the email address.",
			"emailSubject":   "The subject, by locale.",
			"emailContent": "The body, by locale. `{{OTP}}` is replaced with the code. Without `{{OTP}}`, the code is appended. " +
				"A body that contains HTML tags is sent as HTML.",
		}),
	}
}

// otpSMSSenderType returns the node type that sends a one-time password by SMS, through either an
// email-to-SMS gateway (number@carrier) or a webhook.
func otpSMSSenderType() node.Type {
	return node.Type{
		Name:  "OneTimePasswordSmsSenderNode",
		Title: "OTP SMS Sender",
		Help:  describeOTPSMSSender(),
		New: func(c *node.Config) (node.Node, error) {
			n := newOTPSender(c, "sms")
			number := c.SendsTo(account.ByPhone, c.String("mobilePhoneAttributeName", "Mobile Phone Number Attribute Name", node.Default("telephoneNumber"), node.Required))
			carrier := c.SendsTo(account.ByPhone, c.String("mobileCarrierAttributeName", "Mobile Carrier Attribute Name"))
			n.subject = c.StringMap("smsSubject", "The subject of the message")
			n.body = c.StringMap("smsContent", "The content of the message")
			viaEmailGateway := n.webhook == ""
			n.method, n.findRecipient = account.SMSCode, func(c *node.Context) otpRecipient { return findSMSRecipient(c, number, carrier, viaEmailGateway) }
			n.defaultBody = func(locales []string) string { return node.Localize(otpBodies(), locales, "") }
			c.Always(fact.IdentifiedOrFoundBy(attributeUserName), fact.SendsCode)
			return n, nil
		},
	}
}

func describeOTPSMSSender() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Sends the one-time password from the HOTP Generator node by SMS, through a webhook or as an email to `number@carrier`. " +
			"If the user has no phone number, the login continues as if the code had been sent.",
		Attributes: node.MergeMaps(describeOTPSenderAttributes(), map[string]string{
			"passwordPurpose": "A label for reading the SMTP password from `scripts.values`. " +
				"With the label `LABEL`, the value is named `am.authentication.nodes.otp.sms.LABEL.password`.",
			"mobilePhoneAttributeName": "The profile attribute that contains the phone number.",
			"mobileCarrierAttributeName": "The profile attribute that contains the domain of the carrier's email-to-SMS gateway. " +
				"The domain can also follow the number, after `@`. Without a domain or a webhook, nothing is sent.",
			"smsSubject": "The subject, by locale.",
			"smsContent": "The message, by locale. `{{OTP}}` is replaced with the code. Without `{{OTP}}`, the code is appended.",
		}),
		Example: []string{"smsGatewayImplementationClass: sms-gateway"},
	}
}

// newOTPSender reads the attributes that the OTP Email Sender and OTP SMS Sender nodes share. kind
// is "mail" or "sms", and is part of the name of the SMTP password secret.
func newOTPSender(c *node.Config, kind string) otpSender {
	c.Inputs(node.KeyOTP, node.KeyOTPDelivery, node.KeyUsername, node.KeyAttributes, "userName")
	n := otpSender{server: mail.Server{
		Host:     c.String("hostName", "Mail Server Host Name"),
		Port:     c.Int("hostPort", "Mail Server Host Port"),
		User:     c.String("username", "Mail Server Authentication Username"),
		Password: mail.Secret(c.String("password", "Mail Server Authentication Password", node.Secret("hostName", "hostPort", "sslOption"))),
		From:     c.String("fromEmailAddress", "Email From Address"),
		TLS: map[string]string{"SSL": "tls", "START_TLS": "starttls", "NON_SSL": "none"}[c.String("sslOption", "Mail Server Secure Connection",
			node.Default("SSL"), node.OneOf("SSL", "START_TLS", "NON_SSL"))],
	}}
	if label := c.String("passwordPurpose", "Mail Server Secret Label Identifier"); label != "" {
		n.passwordLabel = "am.authentication.nodes.otp." + kind + "." + label + ".password"
	}
	if gateway := c.String("smsGatewayImplementationClass", "Gateway Implementation Class", node.Default(defaultGatewayClass)); gateway != defaultGatewayClass {
		n.webhook = gateway
	}
	switch {
	case n.webhook != "", n.server.Host == "", n.server.Host == placeholderSMTPHost:
		n.server, n.passwordLabel = mail.Server{}, ""
	case n.server.TLS == "none" && n.server.User != "":
		n.server.TLS = "starttls" // never send the SMTP password unencrypted
	}
	return n
}

// describeOTPSenderAttributes returns the help text for each attribute that newOTPSender reads.
func describeOTPSenderAttributes() map[string]string {
	return map[string]string{
		"hostName": "The SMTP server for this node. It is used only if the server setting `scripts.hosts` lists it. " +
			"Otherwise, or if empty, the email is sent through `mail.host` from `mail.from`.",
		"hostPort":         "The port of the node's SMTP server.",
		"username":         "The username for the node's SMTP server.",
		"password":         "The password for the node's SMTP server.",
		"fromEmailAddress": "The sender address, used with the node's SMTP server.",
		"sslOption":        "How the connection to the node's SMTP server is secured. If `username` is set, `NON_SSL` is treated as `START_TLS`.",
		"smsGatewayImplementationClass": "The default value sends an email. " +
			"Any other value is the name of a webhook in the realm, which receives the message instead, for example to pass it to an SMS gateway.",
	}
}

// Process sends the login's one-time password by email or SMS, and continues. If there is no
// recipient, it continues as if the code had been sent, which prevents account enumeration.
func (n otpSender) Process(c *node.Context) (node.Action, error) {
	if c.State.GetString(node.KeyOTP) == "" {
		return nil, fmt.Errorf("%w: %s", node.ErrMissingInput, node.KeyOTP)
	}
	recipient := n.findRecipient(c)
	code, err := prepareOTPDelivery(c, recipient, n.method)
	if err != nil {
		return nil, err
	}
	var layout mail.Layout
	if n.method == account.EmailCode && n.webhook == "" && len(n.body) == 0 { // an operator's own text is sent as it is
		layout = mail.Layout{Language: node.PickLanguage(otpBodies(), c.Request.Locales), Code: mail.Secret(code)}
	}
	sent := node.Do(c, node.SendMessage{
		To:      recipient.to,
		Subject: c.Localize(n.subject, node.Localize(otpSubjects(), c.Request.Locales, "")),
		Body:    insertOTP(c.Localize(n.body, n.defaultBody(c.Request.Locales)), code),
		Server:  n.server, PasswordLabel: n.passwordLabel, Webhook: n.webhook, Layout: layout,
	})
	return node.Goto(node.Next), mailError(sent)
}

// findOTPUser returns the name under which a sender looks for the user, and that account. An unknown user is
// treated like a user without an email address or phone number.
func findOTPUser(c *node.Context) (string, identity.Identity) {
	lookup, ok := buildIdentifiedUserLookup(c, attributeUserName)
	user, _ := runUserLookup(c, lookup, ok)
	return lookup.User, user
}

// findEmailRecipient returns the email address collected during the login, or else the one in the
// user's profile.
func findEmailRecipient(c *node.Context, attribute string) otpRecipient {
	name, user := findOTPUser(c)
	storedAddress := firstAttributeValue(user, attribute)
	collected := collectedEmail(c, attribute)
	if collected == "" && storedAddress != "" {
		// Save the account's email address for later nodes in transient state. PingAM uses shared
		// state, but here that may be stored on the client, where its size would reveal that the
		// user has an email address.
		c.State.PutTransient(node.KeyEmail, storedAddress)
	}
	to := cmp.Or(collected, storedAddress)
	return otpRecipient{to: to, user: name, collected: collected, stored: identity.SameMailbox(to, storedAddress)}
}

// findSMSRecipient returns the phone number in the user's profile. If viaEmailGateway is set, the
// destination is "number@carrier", or "" without a carrier. The carrier's domain comes from
// carrierAttribute, or else from an "@" suffix of the number.
func findSMSRecipient(c *node.Context, numberAttribute, carrierAttribute string, viaEmailGateway bool) otpRecipient {
	name, user := findOTPUser(c)
	to := smsDestination(user, numberAttribute, carrierAttribute, viaEmailGateway)
	return otpRecipient{to: to, user: name, stored: to != ""}
}

func smsDestination(user identity.Identity, numberAttribute, carrierAttribute string, viaEmailGateway bool) string {
	number, carrier, _ := strings.Cut(firstAttributeValue(user, numberAttribute), "@")
	number = strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' || r == '+' {
			return r
		}
		return -1 // drop formatting such as spaces, hyphens and parentheses from the phone number
	}, number)
	if !viaEmailGateway || number == "" {
		return number
	}
	if carrierAttribute != "" {
		carrier = cmp.Or(strings.TrimPrefix(firstAttributeValue(user, carrierAttribute), "@"), carrier)
	}
	if carrier == "" {
		return ""
	}
	return number + "@" + carrier
}

// insertOTP replaces "{{OTP}}" in template with code. If template has no such placeholder, the code
// is appended.
func insertOTP(template, code string) mail.Secret {
	const placeholder = "{{OTP}}"
	if !strings.Contains(template, placeholder) {
		template += placeholder
	}
	return mail.Secret(strings.ReplaceAll(template, placeholder, code))
}

// otpSubjects returns the default subject of a one-time password message, for each language of the
// login pages.
func otpSubjects() map[string]string {
	return map[string]string{
		"en": "Your one-time code", "de": "Ihr Einmalcode", "fr": "Votre code à usage unique", "es": "Su código de un solo uso", "ar": "رمزك لمرة واحدة",
	}
}

// otpBodies returns the default body of a one-time password message, by language.
func otpBodies() map[string]string {
	return map[string]string{
		"en": "Your one-time code: {{OTP}}", "de": "Ihr Einmalcode: {{OTP}}", "fr": "Votre code à usage unique : {{OTP}}",
		"es": "Su código de un solo uso: {{OTP}}", "ar": "رمزك لمرة واحدة: {{OTP}}",
	}
}

// otpWarnings returns the security warning that is appended to the default one-time password email,
// by language.
func otpWarnings() map[string]string {
	return map[string]string{
		"en": "If you are not signing in, ignore this message. Do not share this code with anyone.",
		"de": "Wenn Sie sich nicht gerade anmelden, beachten Sie diese Nachricht nicht, und geben Sie den Code niemandem.",
		"fr": "Si vous n’êtes pas en train de vous connecter, ignorez ce message et ne donnez ce code à personne.",
		"es": "Si no está iniciando sesión, ignore este mensaje y no dé el código a nadie.",
		"ar": "إذا لم تكن تسجّل الدخول الآن، فتجاهل هذه الرسالة ولا تعطِ الرمز لأحد.",
	}
}
