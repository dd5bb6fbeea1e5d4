package notify

import (
	"encoding/json"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

// invitationTemplate returns the built-in invitation in all languages.
func invitationTemplate(translations map[string]translation) *mail.Template {
	template := &mail.Template{Subjects: map[string]string{}, Bodies: map[string]string{}, Buttons: map[string]string{}, Branded: true}
	for tag, t := range translations {
		template.Subjects[tag], template.Bodies[tag], template.Buttons[tag] = t.Invitation.Subject, strings.Join(t.Invitation.Body, "\n"), t.Invitation.Button
	}
	return template
}

// notificationTemplate returns the built-in security notification in all languages.
func notificationTemplate(translations map[string]translation) *mail.Template {
	template := &mail.Template{Subjects: map[string]string{}, Bodies: map[string]string{}, Branded: true}
	for tag, t := range translations {
		template.Subjects[tag], template.Bodies[tag] = t.Subject, strings.Join(t.Body, "\n")+"\n"
	}
	return template
}

// BuiltIn provides the built-in emails to administrators who preview or override them.
type BuiltIn struct {
	// Templates holds the emails in the format of stored templates, by name.
	Templates    map[string]json.RawMessage
	translations map[string]translation
}

// LoadBuiltIn reads the built-in emails.
func LoadBuiltIn() (BuiltIn, error) {
	translations, err := loadTranslations()
	if err != nil {
		return BuiltIn{}, err
	}
	b := BuiltIn{Templates: map[string]json.RawMessage{}, translations: translations}
	for name, t := range map[string]*mail.Template{InvitationTemplateName: invitationTemplate(translations), TemplateName: notificationTemplate(translations)} {
		b.Templates[name], err = json.Marshal(map[string]any{"mimeType": "text/plain", "branded": true, "subject": t.Subjects, "message": t.Bodies, "button": t.Buttons})
		if err != nil {
			return BuiltIn{}, err
		}
	}
	return b, nil
}

// SampleValues returns the template variables for an example user whose password was changed.
func (b BuiltIn) SampleValues(language string, now time.Time) map[string]any {
	sample := notification{Realm: realm.Root, User: "bjensen", GivenName: "Barbara", Changes: changeNames(account.Changes{Password: true}), Origin: byUser, At: now}
	values := templateValues(sample, b.translations[node.PickLanguage(b.translations, []string{language})])
	values["sn"], values["mail"] = "Jensen", "bjensen@example.com"
	return values
}
