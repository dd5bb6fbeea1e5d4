package providers

import (
	"fmt"
	"maps"
	"strings"

	"sojourn/internal/realm"
)

// typeSuffix is appended to a preset's name, such as "google", to form the identity provider's type in
// the REST API.
const typeSuffix = "Config"

// Presets returns the kinds of identity provider that Add accepts.
func Presets() []string {
	return []string{"google", "microsoft", "apple", "github", "facebook", "oidc"}
}

// Options holds the settings to change in an identity provider. A nil or empty field changes nothing,
// except that an empty list that is not nil removes a restriction.
type Options struct {
	Enabled                                      *bool
	ClientID, Issuer, TeamID, KeyID, RedirectURI *string
	// Secret is the client secret, or Apple's private key.
	Secret realm.ProviderSecret
	// Tenant is a Microsoft tenant ID.
	Tenant *string
	Title  string
	Scopes []string
	// ClientAuth is "basic", "post" or "auto".
	ClientAuth string

	AllowedDomains, AllowedTenants, AllowedOrganizations []string
	TrustEmail, IgnoreEmailVerified, AllowMissingNonce   *bool

	SyncGroups, MappedGroupsOnly, SyncProfile *bool
	GroupsClaim                               *string
	// MapGroups maps the identity provider's groups to the realm's groups, as THEIRS=OURS or
	// THEIRS=>OURS. All entries for one external group together replace that group's stored mapping.
	// UnmapGroups lists the external groups whose mapping is removed.
	MapGroups, UnmapGroups []string

	// SkipCheck stores a new Issuer without reading its discovery document.
	SkipCheck bool
}

// OptionError reports an invalid option. Flag is the option's name on the command line, and Problem
// continues a sentence that begins with that name.
type OptionError struct{ Flag, Problem string }

func (e *OptionError) Error() string { return "--" + e.Flag + " " + e.Problem }

// CheckNew returns an *OptionError unless the options suffice for a new identity provider.
func (o Options) CheckNew(preset string) error {
	switch err := o.apply(preset+typeSuffix, map[string]any{}); {
	case err != nil:
		return err
	case o.ClientID == nil:
		return &OptionError{"client-id", "is required: use the client ID that the identity provider issued"}
	case preset+typeSuffix != realm.TypeOIDC && o.Secret == "":
		return &OptionError{"client-secret-file", "is required: use the client secret that the identity provider issued"}
	}
	return nil
}

// checkType returns an *OptionError if an option does not apply to providerType.
func (o Options) checkType(providerType string) error {
	for _, only := range []struct {
		value              *string
		flag, providerType string
	}{{o.Tenant, "tenant", realm.TypeMicrosoft}, {o.TeamID, "team-id", realm.TypeApple}, {o.KeyID, "key-id", realm.TypeApple}, {o.Issuer, "issuer", realm.TypeOIDC}} {
		if only.value != nil && providerType != only.providerType {
			return &OptionError{only.flag, "applies only to identity providers of type " + strings.TrimSuffix(only.providerType, typeSuffix) + ": omit it"}
		}
	}
	return nil
}

// apply copies the options into the JSON document of an identity provider.
func (o Options) apply(providerType string, document map[string]any) error {
	if err := o.checkType(providerType); err != nil {
		return err
	}
	o.copyAttributes(document)
	if o.Issuer != nil { // drop the old endpoints, so that they are discovered from the new issuer
		for _, attribute := range []string{"wellKnownEndpoint", "authorizationEndpoint", "tokenEndpoint", "userInfoEndpoint", "jwksUriEndpoint"} {
			delete(document, attribute)
		}
	}
	if o.Tenant != nil && *o.Tenant != "" {
		document["authorizationEndpoint"], document["tokenEndpoint"] = realm.MicrosoftEndpoints(*o.Tenant)
	}
	if o.Title != "" {
		uiConfig := cloneObject(document["uiConfig"])
		uiConfig["buttonDisplayName"], document["uiConfig"] = o.Title, uiConfig
	}
	if err := o.applyClientAuth(document); err != nil {
		return err
	}
	return o.applyGroupMappings(document)
}

// copyAttributes applies the options that each set one attribute.
func (o Options) copyAttributes(document map[string]any) {
	for attribute, value := range map[string]*string{
		"clientId": o.ClientID, "issuer": o.Issuer, "teamId": o.TeamID, "keyId": o.KeyID, "redirectURI": o.RedirectURI, "groupsClaim": o.GroupsClaim,
	} {
		if value != nil {
			document[attribute] = strings.TrimSpace(*value)
		}
	}
	for attribute, value := range map[string]*bool{
		"enabled": o.Enabled, "trustEmail": o.TrustEmail, "ignoreEmailVerified": o.IgnoreEmailVerified, "allowMissingNonce": o.AllowMissingNonce,
		"syncGroups": o.SyncGroups, "mappedGroupsOnly": o.MappedGroupsOnly, "syncProfile": o.SyncProfile,
	} {
		if value != nil {
			document[attribute] = *value
		}
	}
	for attribute, list := range map[string][]string{"allowedDomains": o.AllowedDomains, "allowedTenants": o.AllowedTenants, "allowedOrganizations": o.AllowedOrganizations} {
		if list != nil {
			document[attribute] = list
		}
	}
	if len(o.Scopes) > 0 {
		document["scopes"] = o.Scopes
	}
	if o.Secret != "" {
		document[realm.ProviderSecretAttribute] = string(o.Secret)
	}
}

func (o Options) applyClientAuth(document map[string]any) error {
	switch o.ClientAuth {
	case "":
	case "basic", "post":
		document["clientAuthenticationMethod"] = "CLIENT_SECRET_" + strings.ToUpper(o.ClientAuth)
	case "auto":
		delete(document, "clientAuthenticationMethod")
		delete(document, "basicAuth")
	default:
		return &OptionError{"client-auth", fmt.Sprintf("%q is not a method: use basic, post or auto", o.ClientAuth)}
	}
	return nil
}

func (o Options) applyGroupMappings(document map[string]any) error {
	if len(o.MapGroups)+len(o.UnmapGroups) == 0 {
		return nil
	}
	mappings := cloneObject(document["groupMappings"])
	for _, theirs := range o.UnmapGroups {
		if _, found := mappings[theirs]; !found {
			return &OptionError{"unmap-group", fmt.Sprintf("%q is not mapped: \"sojourn providers show\" lists the mappings", theirs)}
		}
		delete(mappings, theirs)
	}
	added, err := ParseGroupMappings(o.MapGroups)
	for theirs, ours := range added {
		mappings[theirs] = ours
	}
	document["groupMappings"] = mappings
	return err
}

// ParseGroupMappings converts the pairs of Options.MapGroups to the realm's groups for each of the
// identity provider's groups.
func ParseGroupMappings(pairs []string) (map[string][]string, error) {
	mappings := map[string][]string{}
	for _, pair := range pairs {
		theirs, ours, found := strings.Cut(pair, "=>")
		if at := strings.LastIndexByte(pair, '='); !found && at >= 0 { // the provider's name may be a distinguished name
			theirs, ours, found = pair[:at], pair[at+1:], true
		}
		if !found {
			return nil, &OptionError{"map-group", fmt.Sprintf("%q has no \"=\": write the provider's group and yours, as in IT=admins", pair)}
		}
		theirs = strings.TrimSpace(theirs)
		groups := append([]string{}, mappings[theirs]...)
		if ours = strings.TrimSpace(ours); ours != "" {
			groups = append(groups, ours)
		}
		mappings[theirs] = groups
	}
	return mappings, nil
}

// cloneObject returns a copy of a decoded JSON object, or an empty object for any other value.
func cloneObject(value any) map[string]any {
	object, _ := value.(map[string]any)
	clone := map[string]any{}
	maps.Copy(clone, object)
	return clone
}
