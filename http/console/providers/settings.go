package providers

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/manage/providers"
	"sojourn/internal/realm"
)

// setting connects a form field with an option of an identity provider. The field is named after the
// option's command-line flag, and shows the current value.
type setting struct {
	field ui.Field
	// attribute is the name under which validation errors refer to the setting.
	attribute string
	// apply copies the submitted value into the options, and returns the equivalent command-line flags.
	apply func(r *ui.Request, o *providers.Options) []string
}

const secretField = "client-secret-file"

// isChanged reports whether the submitted value differs from the current one.
func (s setting) isChanged(r *ui.Request) bool {
	switch s.field.Type {
	case ui.Heading:
		return false
	case ui.Checkbox:
		return r.Checked(s.field.Name) != s.field.Checked
	default:
		return strings.Join(r.Lines(s.field.Name), "\n") != s.field.Value
	}
}

func heading(label, help string) setting {
	return setting{field: ui.Field{Type: ui.Heading, Label: label, Help: help}}
}

func textSetting(field ui.Field, attribute string, set func(*providers.Options, string)) setting {
	return setting{field, attribute, func(r *ui.Request, o *providers.Options) []string {
		set(o, r.Field(field.Name))
		return []string{"--" + field.Name, r.Field(field.Name)}
	}}
}

func listSetting(field ui.Field, attribute string, current []string, set func(*providers.Options, []string)) setting {
	field.Type, field.Value, field.Code, field.Rows = ui.TextArea, strings.Join(current, "\n"), true, max(2, len(current))
	return setting{field, attribute, func(r *ui.Request, o *providers.Options) []string {
		values := strings.Fields(strings.ReplaceAll(r.Field(field.Name), ",", " "))
		set(o, append([]string{}, values...))
		return []string{"--" + field.Name, strings.Join(values, ",")}
	}}
}

func switchSetting(field ui.Field, attribute string, set func(*providers.Options, *bool)) setting {
	field.Type = ui.Checkbox
	return setting{field, attribute, func(r *ui.Request, o *providers.Options) []string {
		set(o, new(r.Checked(field.Name)))
		return []string{"--" + field.Name + "=" + strconv.FormatBool(r.Checked(field.Name))}
	}}
}

// basicSettings returns the settings that both a new and an existing identity provider have.
func basicSettings(p *realm.IdentityProvider) []setting {
	title := setting{
		field: ui.Field{Name: "title", Label: "Display name", Value: p.UIConfig["buttonDisplayName"], Help: "Users see it on the button of the login page."},
		apply: func(r *ui.Request, o *providers.Options) []string {
			o.Title = cmp.Or(r.Field("title"), p.Name, r.Field("name"))
			return []string{"--title", o.Title}
		},
	}
	return slices.Concat([]setting{title}, typeSettings(p), []setting{
		textSetting(ui.Field{Name: "client-id", Label: "Client ID", Value: p.ClientID, Code: true, Required: true}, "clientId",
			func(o *providers.Options, value string) { o.ClientID = &value }),
		secretSetting(p),
	}, restrictionSettings(p))
}

// typeSettings returns the settings that only one type of identity provider has.
func typeSettings(p *realm.IdentityProvider) []setting {
	switch p.Type {
	case realm.TypeOIDC:
		return []setting{textSetting(ui.Field{
			Name: "issuer", Label: "Issuer URL", Value: p.Issuer, Code: true, Required: p.Name == "", Placeholder: "https://idp.example.com",
			Help: "Exactly as in the identity provider's tokens. If you change its host, enter the client secret again.",
		}, "issuer", func(o *providers.Options, value string) { o.Issuer = &value })}
	case realm.TypeMicrosoft:
		return []setting{tenantSetting(p)}
	case realm.TypeApple:
		return []setting{
			textSetting(ui.Field{Name: "team-id", Label: "Team ID", Value: p.TeamID, Code: true}, "teamId", func(o *providers.Options, value string) { o.TeamID = &value }),
			textSetting(ui.Field{Name: "key-id", Label: "Key ID", Value: p.KeyID, Code: true}, "keyId", func(o *providers.Options, value string) { o.KeyID = &value }),
		}
	}
	return nil
}

func tenantSetting(p *realm.IdentityProvider) setting {
	const anyTenant = "common"
	current, _, _ := strings.Cut(strings.TrimPrefix(p.AuthorizationURL, "https://login.microsoftonline.com/"), "/")
	if authorizationURL, _ := realm.MicrosoftEndpoints(current); current == anyTenant || authorizationURL != p.AuthorizationURL {
		current = ""
	}
	return setting{
		field: ui.Field{Name: "tenant", Label: "Tenant ID", Value: current, Code: true, Help: "If it is empty, any Microsoft account can sign in, and email addresses count as unverified."},
		apply: func(r *ui.Request, o *providers.Options) []string {
			o.Tenant = new(cmp.Or(r.Field("tenant"), anyTenant))
			return []string{"--tenant", *o.Tenant}
		},
	}
}

// secretSetting returns the client secret's field, which is always empty.
func secretSetting(p *realm.IdentityProvider) setting {
	field := ui.Field{Type: ui.Password, Name: secretField, Label: "Client secret", Secret: true, Help: "It is never shown again."}
	if p.Type == realm.TypeApple {
		field.Type, field.Label, field.Code, field.Help = ui.TextArea, "Private key", true, "The content of Apple's .p8 file. It is never shown again."
	}
	if p.Name != "" {
		field.Help = "Leave it empty to keep the stored value, which is never shown."
	}
	return setting{field, realm.ProviderSecretAttribute, func(r *ui.Request, o *providers.Options) []string {
		o.Secret = realm.ProviderSecret(r.Field(secretField))
		return []string{"--" + secretField, "-"}
	}}
}

func restrictionSettings(p *realm.IdentityProvider) []setting {
	all := []setting{
		heading("Who can sign in", "Enter one value on each line. An empty list allows everyone."),
		listSetting(ui.Field{Name: "allow-domain", Label: "Allowed domains", Placeholder: "example.com"}, "allowedDomains", p.Allowed.Domains,
			func(o *providers.Options, values []string) { o.AllowedDomains = values }),
	}
	if p.Type == realm.TypeMicrosoft || len(p.Allowed.Tenants) > 0 || strings.HasPrefix(p.DiscoveryURL, "https://login.microsoftonline.com/") {
		all = append(all, listSetting(ui.Field{Name: "allow-tenant", Label: "Allowed tenant IDs"}, "allowedTenants", p.Allowed.Tenants,
			func(o *providers.Options, values []string) { o.AllowedTenants = values }))
	}
	if p.IsGitHub() {
		all = append(all, listSetting(ui.Field{Name: "allow-organization", Label: "Allowed organizations"}, "allowedOrganizations", p.Allowed.Organizations,
			func(o *providers.Options, values []string) { o.AllowedOrganizations = values }))
	}
	return all
}

func syncSettings(p *realm.IdentityProvider) []setting {
	return []setting{
		heading("At each sign-in", ""),
		switchSetting(ui.Field{Name: "sync-profile", Label: "Update the user's name and email address", Checked: p.Sync.Profile}, "syncProfile",
			func(o *providers.Options, on *bool) { o.SyncProfile = on }),
		switchSetting(ui.Field{Name: "sync-groups", Label: "Grant and withdraw the user's groups", Checked: p.Sync.Groups}, "syncGroups",
			func(o *providers.Options, on *bool) { o.SyncGroups = on }),
		textSetting(ui.Field{Name: "groups-claim", Label: "Groups claim", Value: p.Sync.GroupsClaim, Placeholder: realm.DefaultGroupsClaim, Code: true}, "groupsClaim",
			func(o *providers.Options, value string) { o.GroupsClaim = &value }),
		mappingSetting(p.Sync.GroupMapping),
		switchSetting(ui.Field{Name: "mapped-groups-only", Label: "Ignore groups without a mapping", Checked: p.Sync.MappedOnly}, "mappedGroupsOnly",
			func(o *providers.Options, on *bool) { o.MappedGroupsOnly = on }),
	}
}

func mappingSetting(current map[string][]string) setting {
	var lines []string
	for _, theirs := range slices.Sorted(maps.Keys(current)) {
		if len(current[theirs]) == 0 {
			lines = append(lines, theirs+" =>")
		}
		for _, ours := range current[theirs] {
			lines = append(lines, theirs+" => "+ours)
		}
	}
	field := ui.Field{
		Type: ui.TextArea, Name: "map-group", Label: "Group mappings", Value: strings.Join(lines, "\n"), Code: true, Rows: max(2, len(lines)), Placeholder: "IT => admins",
		Help: "One on each line: the identity provider's group, => and your group. A group that has a role is granted only through a mapping.",
	}
	return setting{field, "groupMappings", func(r *ui.Request, o *providers.Options) (flags []string) {
		o.MapGroups = r.Lines(field.Name)
		for _, pair := range o.MapGroups {
			flags = append(flags, "--map-group", pair)
		}
		submitted, _ := providers.ParseGroupMappings(o.MapGroups) // providers.Change reports the error
		for _, theirs := range slices.Sorted(maps.Keys(current)) {
			if _, retained := submitted[theirs]; !retained {
				o.UnmapGroups, flags = append(o.UnmapGroups, theirs), append(flags, "--unmap-group", theirs)
			}
		}
		return flags
	}}
}

func protocolSettings(p providers.Provider) []setting {
	return []setting{
		heading("Protocol", "The defaults suit most identity providers."),
		listSetting(ui.Field{Name: "scope", Label: "Scopes", Required: len(p.Scopes) > 0}, "scopes", p.Scopes, func(o *providers.Options, values []string) { o.Scopes = values }),
		textSetting(ui.Field{
			Type: ui.Select, Name: "client-auth", Label: "Client authentication", Value: p.ClientAuth(),
			Options: []ui.Option{{Value: "auto", Label: "Automatic"}, {Value: "basic", Label: "HTTP Basic (client_secret_basic)"}, {Value: "post", Label: "In the form (client_secret_post)"}},
		}, "clientAuthenticationMethod", func(o *providers.Options, value string) { o.ClientAuth = value }),
		textSetting(ui.Field{Name: "redirect", Label: "Custom redirect URI", Value: p.RedirectURI, Code: true, Help: "Only for applications that have their own login pages."}, "redirectURI",
			func(o *providers.Options, value string) { o.RedirectURI = &value }),
		switchSetting(ui.Field{Name: "trust-email", Label: "Trust email addresses that have no email_verified claim", Checked: p.TrustEmail}, "trustEmail",
			func(o *providers.Options, on *bool) { o.TrustEmail = on }),
		switchSetting(ui.Field{
			Name: "ignore-email-verified", Label: "Trust email addresses even if email_verified is false", Checked: p.IgnoreEmailVerified,
			Help: "Only for identity providers whose users cannot choose their address.",
		}, "ignoreEmailVerified", func(o *providers.Options, on *bool) { o.IgnoreEmailVerified = on }),
		switchSetting(ui.Field{Name: "allow-missing-nonce", Label: "Accept ID tokens without a nonce", Checked: p.AllowMissingNonce}, "allowMissingNonce",
			func(o *providers.Options, on *bool) { o.AllowMissingNonce = on }),
	}
}
