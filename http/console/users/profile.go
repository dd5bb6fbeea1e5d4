package users

import (
	"maps"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	manage "sojourn/http/manage/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// profileFields returns the main fields of the profile form. Each field is named after a user
// attribute, and holds that attribute's first value.
func profileFields() []ui.Field {
	return []ui.Field{
		{Name: "givenName", Label: "First name"},
		{Name: "sn", Label: "Last name"},
		{Name: "cn", Label: "Full name"},
		{Name: identity.AttributeEmail, Label: "Email address", Type: ui.Email},
		{Name: "telephoneNumber", Label: "Phone number"},
		{Name: "preferredLanguage", Label: "Language", Help: "The language of emails, such as en or de."},
	}
}

func hasProfileField(attribute string) bool {
	return slices.ContainsFunc(profileFields(), func(f ui.Field) bool { return f.Name == attribute })
}

// isEditable reports whether the profile form may show and change an attribute. It excludes credentials,
// and attributes that other forms manage or that do not fit on a line as NAME=VALUE.
func isEditable(name string, values []string) bool {
	fitsLine := func(text string) bool {
		return text != "" && text == strings.TrimSpace(text) && !strings.ContainsAny(text, "\r\n")
	}
	isProfile := hasProfileField(name) || wire.IsAttribute(name) && realm.CheckEditableAttribute(name) == nil && !wire.SuggestsSecret(name)
	return isProfile && fitsLine(name) && !strings.Contains(name, "=") && !slices.ContainsFunc(values, func(value string) bool { return !fitsLine(value) })
}

// editProfile shows and handles the form that changes a user's attributes.
func editProfile(r *ui.Request, user Summary) error {
	var fields []ui.Field
	for _, field := range profileFields() {
		if values := user.Attributes[field.Name]; len(values) > 0 {
			field.Value, field.Disabled = values[0], !isEditable(field.Name, values)
		}
		if fields = append(fields, field); field.Name == identity.AttributeEmail && !user.IsLDAP() {
			fields = append(fields, ui.Field{
				Name: "verified", Label: "The email address is verified", Type: ui.Checkbox, Checked: user.profile().EmailVerified(user.Email()), Dependent: true,
			})
		}
	}
	dialog := ui.Dialog{
		Title: "Edit " + user.Name, Commands: []string{r.CommandOn("users set", []string{user.Name, "ATTRIBUTE=VALUE"})},
		Form: ui.Form{Submit: "Save profile", Fields: append(fields, ui.Field{
			Name: "attributes", Label: "Other attributes", Type: ui.TextArea, Code: true, Value: formatOtherAttributes(user),
			Help: "One NAME=VALUE on each line, such as title=Engineer. Repeat a name for several values, such as a second mail.",
		})},
	}
	if user.IsLDAP() {
		dialog.Intro = "This user is stored in an LDAP directory. Changes are saved there, unless Sojourn may only read it."
	}
	return userForm{Dialog: dialog, merges: true, submit: func(rev string) (string, ui.Notice, error) { return saveProfile(r, user, rev) }}.serve(r, user)
}

// formatOtherAttributes returns a NAME=VALUE line for each editable value that has no field of its own.
func formatOtherAttributes(user Summary) string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(user.Attributes)) {
		for i, value := range user.Attributes[name] {
			if isEditable(name, user.Attributes[name]) && (i > 0 || !hasProfileField(name)) {
				text.WriteString(name + "=" + value + "\n")
			}
		}
	}
	return text.String()
}

// saveProfile stores the attributes that differ between the submitted form and user.
func saveProfile(r *ui.Request, user Summary, rev string) (next string, notice ui.Notice, err error) {
	attributes, err := readProfile(r, user)
	if err != nil {
		return "", notice, err
	}
	changed := user.profile().ChangedAttributes(identity.Identity{Attributes: attributes})
	if len(changed) == 0 {
		return userURL(r, user.Name), ui.Notice{Text: "The profile already has these values."}, nil
	}
	args := []string{user.Name}
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		if len(changed[name]) == 0 {
			changed[name], args = []string{}, append(args, name+"=")
		}
		for _, value := range changed[name] {
			args = append(args, name+"="+value)
		}
	}
	saved, err := r.Client.UpdateUserIfMatch(r.Context(), r.RealmPath(), rev, wire.User{Name: user.Name, Attributes: changed})
	return userURL(r, saved.Name), ui.Notice{Text: "The profile was saved.", Command: r.CommandOn("users set", args)}, err
}

// readProfile returns all attributes that user has once the submitted form is applied.
func readProfile(r *ui.Request, user Summary) (map[string][]string, error) {
	attributes := map[string][]string{}
	maps.Copy(attributes, user.Attributes)
	maps.DeleteFunc(attributes, isEditable)
	for _, field := range profileFields() {
		if value := r.Field(field.Name); value != "" && isEditable(field.Name, user.Attributes[field.Name]) {
			attributes[field.Name] = []string{value}
		}
	}
	for _, line := range r.Lines("attributes") {
		name, value, _ := strings.Cut(line, "=")
		if name, value = strings.TrimSpace(name), strings.TrimSpace(value); name == "" || value == "" {
			return nil, ui.Invalid("attributes", "Each line must have the form NAME=VALUE. To remove an attribute, delete its line.")
		}
		if len(user.Attributes[name]) == 0 {
			name, _ = identity.StoredAttributeName(name)
		}
		if !isEditable(name, user.Attributes[name]) {
			return nil, ui.Invalid("attributes", "The attribute "+name+" cannot be changed here, because it controls access or may hold a secret.")
		}
		attributes[name] = append(attributes[name], value)
	}
	return attributes, applyEmailFields(r, user, attributes)
}

// applyEmailFields checks the new email addresses in attributes, and records whether the first address is
// verified.
func applyEmailFields(r *ui.Request, user Summary, attributes map[string][]string) (err error) {
	addresses := attributes[identity.AttributeEmail]
	for i, address := range addresses {
		if has, _ := user.profile().HasEmail(address); has {
			continue
		}
		if addresses[i], err = manage.ParseEmail(address); err != nil {
			return ui.Invalid(identity.AttributeEmail, err.Error())
		}
	}
	if len(addresses) == 0 || user.IsLDAP() || user.profile().EmailVerified(addresses[0]) == r.Checked("verified") {
		return nil
	}
	unverified := slices.DeleteFunc(slices.Clone(addresses[1:]), user.profile().EmailVerified)
	if !r.Checked("verified") {
		unverified = append(unverified, addresses[0])
	}
	attributes[identity.AttributeUnverifiedEmail] = unverified
	return nil
}
