package wire

import "encoding/json"

// EmailOverview lists the emails that a realm sends, and how the member delivers them.
type EmailOverview struct {
	Delivery  EmailDelivery   `json:"delivery"`
	Templates []EmailTemplate `json:"templates"`
	// ServerInFile is true if the member's configuration file names an SMTP server, which overrides a stored one.
	ServerInFile bool `json:"serverInFile,omitempty"`
}

// MailServer is the SMTP server that is stored in the cluster. No response contains its password.
type MailServer struct {
	Host string `json:"host"`
	Port int    `json:"port,omitempty"`
	// TLS is "starttls", "tls" or "none". Empty means the first.
	TLS      string `json:"tls,omitempty"`
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
	From     string `json:"from"`
}

// EmailDelivery specifies what a member does with emails.
type EmailDelivery string

// Values of EmailDelivery.
const (
	DeliveryNone     EmailDelivery = "none" // no SMTP server is configured
	DeliverySMTP     EmailDelivery = "smtp"
	DeliveryTerminal EmailDelivery = "terminal" // development mode prints them
)

// EmailTemplate is the template that is in effect for one email of a realm.
type EmailTemplate struct {
	Name string `json:"name"`
	// Revision is that of the stored template, and empty if the realm stores none.
	Revision string          `json:"revision"`
	Template json.RawMessage `json:"template"`
	// BuiltIn is the built-in version, if there is one. Edited is true if Template differs from it.
	BuiltIn json.RawMessage `json:"builtIn,omitempty"`
	Edited  bool            `json:"edited"`
	// Optional is true if the built-in version applies while the realm stores no template.
	Optional bool `json:"optional"`
}

// EmailDraft is an email template to preview or test, which need not be stored.
type EmailDraft struct {
	Template json.RawMessage `json:"template"`
	Language string          `json:"language"`
	// To is the recipient of a test email. Only the operator can choose it: a user's test email goes
	// to the user's own address.
	To string `json:"to,omitempty"`
}

// EmailPreview is an email as it would be sent, with sample values. Text or HTML may be empty.
type EmailPreview struct {
	Subject string `json:"subject"`
	Text    string `json:"text"`
	HTML    string `json:"html"`
}

// TestEmail reports where a test email was sent.
type TestEmail struct {
	To       string        `json:"to"`
	Delivery EmailDelivery `json:"delivery"`
}
