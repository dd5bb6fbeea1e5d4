package nodes

import (
	"cmp"
	"fmt"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/users/identity"
)

// otpSender sends the journey's one-time password to an address that is found in one way or
// another. It goes on as if it had sent it, where there is none.
type otpSender struct {
	// address returns where to send the code, and whether that is the stored address of the journey's user.
	address       func(c *node.Context) (to string, stored bool)
	method        account.Method
	subject, text map[string]string
	defaultText   func(locales []string) string
	server        mail.Server
	password      string // what operators call that of the server
	webhook       string // that sends in the place of a mail server
}

const (
	// unsetServer is the mail server of nodes that nobody has given one.
	unsetServer = "mail.example.com"
	// mailGateway is AM's own class for sending by mail. Any other name is that of a webhook.
	mailGateway = "com.sun.identity.authentication.modules.hotp.DefaultSMSGatewayImpl"
)

func oneTimePasswordMailType() node.Type {
	return node.Type{
		Name:  "OneTimePasswordSmtpSenderNode",
		Title: "OTP Email Sender",
		Help:  describeOneTimePasswordMail(),
		New: func(c *node.Config) (node.Node, error) {
			n := newOTPSender(c, "mail")
			attribute := cmp.Or(c.String("emailAttribute", "Email Attribute Name", node.Default("mail")), "mail")
			n.subject = c.StringMap("emailSubject", "The subject of the email")
			n.text = c.StringMap("emailContent", "The content of the email")
			n.method, n.address = account.EmailCode, func(c *node.Context) (string, bool) { return mailAddress(c, attribute) }
			n.defaultText = func(locales []string) string {
				return node.Localize(otpTexts(), locales, "") + "\n\n" + node.Localize(otpWarnings(), locales, "")
			}
			c.Inputs(node.KeyEmail)
			return n, nil
		},
	}
}

func describeOneTimePasswordMail() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Sends the one-time password from the HOTP Generator node by email. " +
			"The node uses the email address that the journey has collected, or else the address in the user's profile. " +
			"If the user has no email address, the login continues as if the code had been sent.",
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

// oneTimePasswordTextType sends by a gateway that makes a text message of a mail to
// number@carrier, or by one that a webhook calls.
func oneTimePasswordTextType() node.Type {
	return node.Type{
		Name:  "OneTimePasswordSmsSenderNode",
		Title: "OTP SMS Sender",
		Help:  describeOneTimePasswordText(),
		New: func(c *node.Config) (node.Node, error) {
			n := newOTPSender(c, "sms")
			number := c.String("mobilePhoneAttributeName", "Mobile Phone Number Attribute Name", node.Default("telephoneNumber"), node.Required)
			carrier := c.String("mobileCarrierAttributeName", "Mobile Carrier Attribute Name")
			n.subject = c.StringMap("smsSubject", "The subject of the message")
			n.text = c.StringMap("smsContent", "The content of the message")
			byMail := n.webhook == ""
			n.method, n.address = account.SMSCode, func(c *node.Context) (string, bool) { return phoneAddress(c, number, carrier, byMail) }
			n.defaultText = func(locales []string) string { return node.Localize(otpTexts(), locales, "") }
			return n, nil
		},
	}
}

func describeOneTimePasswordText() node.Help {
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

// newOTPSender reads what both have.
func newOTPSender(c *node.Config, kind string) otpSender {
	c.Inputs(node.KeyOTP, node.KeyUsername, node.KeyAttributes, "userName")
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
		n.password = "am.authentication.nodes.otp." + kind + "." + label + ".password"
	}
	if gateway := c.String("smsGatewayImplementationClass", "Gateway Implementation Class", node.Default(mailGateway)); gateway != mailGateway {
		n.webhook = gateway
	}
	switch {
	case n.webhook != "", n.server.Host == "", n.server.Host == unsetServer:
		n.server, n.password = mail.Server{}, ""
	case n.server.TLS == "none" && n.server.User != "":
		n.server.TLS = "starttls" // no password is sent in the clear
	}
	return n
}

// describeOTPSenderAttributes describes the attributes that newOTPSender reads.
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

func (n otpSender) Process(c *node.Context) (node.Action, error) {
	code := c.State.GetString(node.KeyOTP)
	if code == "" {
		return nil, fmt.Errorf("%w: %s", node.ErrMissingInput, node.KeyOTP)
	}
	to, stored := n.address(c)
	recipient := addressRecipient(to)
	if stored {
		recipient = c.User()
	}
	c.State.PutTransient(keyOTPDelivery, deliveryOf(recipient, n.method))
	sent := node.Do(c, node.SendText{
		To:      to,
		Subject: c.Localize(n.subject, node.Localize(otpSubjects(), c.Request.Locales, "")),
		Text:    withCode(c.Localize(n.text, n.defaultText(c.Request.Locales)), code),
		Server:  n.server, PasswordLabel: n.password, Webhook: n.webhook,
	})
	return node.Goto(node.Next), fault(sent)
}

// mailAddress is where to write to: what the journey knows, else what is stored of its user.
func mailAddress(c *node.Context, attribute string) (to string, stored bool) {
	who, _ := findIdentified(c, "userName") // nobody has no address
	own := firstOf(who, attribute)
	collected, _ := c.State.Attribute(attribute).(string)
	if to = cmp.Or(c.State.GetString(node.KeyEmail), collected); to == "" && own != "" {
		// Not shared, as with AM: the size of a state that clients keep would tell that there is one.
		c.State.PutTransient(node.KeyEmail, own)
		to = own
	}
	return to, own != "" && strings.EqualFold(to, own) && identity.SameName(who.Name, c.User())
}

// phoneAddress is the number of the journey's user, and for a mail the carrier behind it, which
// the number may have itself. Without one there is nobody to write to.
func phoneAddress(c *node.Context, attribute, carrierAttribute string, byMail bool) (to string, stored bool) {
	who, _ := findIdentified(c, "userName")
	stored = identity.SameName(who.Name, c.User())
	number, carrier, _ := strings.Cut(firstOf(who, attribute), "@")
	number = strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' || r == '+' {
			return r
		}
		return -1 // people write spaces, hyphens and brackets
	}, number)
	if !byMail || number == "" {
		return number, stored && number != ""
	}
	if carrierAttribute != "" {
		carrier = cmp.Or(strings.TrimPrefix(firstOf(who, carrierAttribute), "@"), carrier)
	}
	if carrier == "" {
		return "", false
	}
	return number + "@" + carrier, stored
}

// withCode puts a code into a text where that says so, else behind it.
func withCode(text, code string) mail.Secret {
	const here = "{{OTP}}"
	if !strings.Contains(text, here) {
		text += here
	}
	return mail.Secret(strings.ReplaceAll(text, here, code))
}

// otpSubjects, otpTexts and otpWarnings are for nodes that have none, in the languages of the
// login pages.
func otpSubjects() map[string]string {
	return map[string]string{
		"en": "Your one-time code", "de": "Ihr Einmalcode", "fr": "Votre code à usage unique", "es": "Su código de un solo uso", "ar": "رمزك لمرة واحدة",
	}
}

func otpTexts() map[string]string {
	return map[string]string{
		"en": "Your one-time code: {{OTP}}", "de": "Ihr Einmalcode: {{OTP}}", "fr": "Votre code à usage unique : {{OTP}}",
		"es": "Su código de un solo uso: {{OTP}}", "ar": "رمزك لمرة واحدة: {{OTP}}",
	}
}

func otpWarnings() map[string]string {
	return map[string]string{
		"en": "If you are not signing in, ignore this message. Do not share this code with anyone.",
		"de": "Wenn Sie sich nicht gerade anmelden, beachten Sie diese Nachricht nicht, und geben Sie den Code niemandem.",
		"fr": "Si vous n’êtes pas en train de vous connecter, ignorez ce message et ne donnez ce code à personne.",
		"es": "Si no está iniciando sesión, ignore este mensaje y no dé el código a nadie.",
		"ar": "إذا لم تكن تسجّل الدخول الآن، فتجاهل هذه الرسالة ولا تعطِ الرمز لأحد.",
	}
}
