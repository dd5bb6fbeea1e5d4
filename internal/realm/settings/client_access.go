package settings

import (
	"encoding/json"
	"fmt"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// clientAccessAttributes defines who may use an OAuth client, and how the pages present it. The
// decoded values are stored in b.
func clientAccessAttributes(b *clientBuilder) []attribute {
	groups := stringListAttr(groupSojourn, "allowedGroups", (*[]string)(&b.AllowedGroups), checkAllowedGroup).
		withDescription("The groups whose members may use this client. If the list is empty, every user of the realm may use it.")
	decode := groups.decode
	groups.decode = func(raw json.RawMessage) error {
		err := decode(raw)
		b.Disabled = b.Disabled || err != nil // the default of an invalid stored rule would allow every user
		return err
	}
	return []attribute{
		groups,
		stringListAttr(groupSojourn, "claimGroups", (*[]string)(&b.ClaimGroups), checkAllowedGroup).
			withDescription("The only groups that this client's `groups` claim may contain. If the list is empty, the claim has all of the user's groups."),
		claimMappingsAttr(&b.ClaimMappings).
			withDescription("Additional claims in the client's ID tokens, JWT access tokens and userinfo responses. " +
				"The source is a profile attribute, or `username`, `id` or `groups`. With `[]`, the claim lists all of its values."),
		stringAttr(groupSojourn, "logo", &b.Logo, "image data URL of at most 16 KiB, or a path on this site", realm.CheckLogo).
			withDescription("The client's logo, which users see."),
		localizedStringAttr(groupClientAdvanced, "clientUri", &b.HomeURL).
			withDescription("The http or https URL that the signed-in page links to. If there is none, the page links to the host of the first redirect URI."),
	}
}

func claimMappingsAttr(dst *[]realm.ClaimMapping) attribute {
	decode := func(raw json.RawMessage) ([]realm.ClaimMapping, error) {
		entries, err := amjson.Strings(raw)
		if err != nil {
			return nil, err
		}
		return realm.ParseClaimMappings(entries)
	}
	encode := func(mappings []realm.ClaimMapping) any { return realm.FormatClaimMappings(mappings) }
	a := newAttribute(groupSojourn, "claimMappings", "list of `claim=source` or `claim=source[]`", dst, decode, encode)
	a.isList = true
	return a
}

func checkAllowedGroup(name string) error {
	if name == "" || strings.TrimSpace(name) != name {
		return fmt.Errorf("%.80q is not a group name: it is empty, or starts or ends with a space", name)
	}
	return nil
}
