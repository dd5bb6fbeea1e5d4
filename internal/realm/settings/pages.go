package settings

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"sojourn/internal/amjson"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// themeAttributes returns the attributes of the "pages" group, which configures the branding of a
// realm's login pages.
func themeAttributes(t *realm.Theme) []attribute {
	const group = "pages"
	return []attribute{
		stringAttr(group, "name", &t.Name, "string", checkNameLength).withDescription("The name of your organization or service, shown in page titles, authenticator apps and passkeys."),
		stringAttr(group, "logo", &t.Logo, "image data URL of at most 16 KiB, or a path on this site", realm.CheckLogo).withDescription("The logo at the top of the login pages."),
		stringAttr(group, "accent", &t.Accent, "color, such as `#17604f`", realm.CheckAccent).
			withDescription("The color of links and of the primary button. Dark mode uses a lighter variant. A color with too little contrast is rejected."),
		stringAttr(group, "stylesheet", &t.Style, "CSS, at most 16 KiB", realm.CheckStyle).withDescription("Custom CSS, applied after the built-in stylesheet. It cannot load resources from other sites."),
		stringAttr(group, "forgottenPasswordUrl", &t.ForgotPasswordURL, "URL", realm.CheckLink).withDescription("The target of the forgotten password link, such as `?service=ResetPassword`. If empty, the link is hidden."),
		stringAttr(group, "registrationUrl", &t.RegistrationURL, "URL", realm.CheckLink).withDescription("The target of the registration (sign-up) link. If empty, the link is hidden."),
		linkListAttr(group, "links", &t.Links).withDescription("Links in the footer of the login pages."),
		textOverridesAttr(group, "texts", &t.Texts).
			withDescription("Overrides the built-in wording by language, for example `{\"en\":{\"signIn\":\"Log " +
				"in\"}}`. The keys are listed in the source directory `internal/language/texts`."),
	}
}

const maxNameBytes = 200

func checkNameLength(name string) error {
	if len(name) > maxNameBytes {
		return fmt.Errorf("the value must not be longer than %d bytes", maxNameBytes)
	}
	return nil
}

const maxLinks = 10

// linkListAttr defines a setting that is a list of "text|URL" links.
func linkListAttr(group, name string, dst *[]realm.Link) attribute {
	decode := func(raw json.RawMessage) (links []realm.Link, err error) {
		list, err := amjson.Strings(raw)
		if len(list) > maxLinks {
			return nil, fmt.Errorf("at most %d links are allowed", maxLinks)
		}
		for _, entry := range list {
			link, err := realm.ParseLink(entry)
			if err != nil {
				return nil, err
			}
			links = append(links, link)
		}
		return links, err
	}
	a := newAttribute(group, name, "list of `text|URL`", dst, decode, func(links []realm.Link) any {
		list := []string{}
		for _, l := range links {
			list = append(list, l.Text+"|"+l.URL)
		}
		return list
	})
	a.isList = true
	return a
}

// textOverridesAttr defines a setting that overrides the built-in strings of the pages: a JSON
// object with one object of strings per language tag.
func textOverridesAttr(group, name string, dst *map[string]json.RawMessage) attribute {
	decode := func(raw json.RawMessage) (map[string]json.RawMessage, error) {
		byLanguage, err := amjson.Object(raw)
		if err != nil || len(byLanguage) == 0 {
			return nil, err
		}
		for _, tag := range slices.Sorted(maps.Keys(byLanguage)) {
			if err := checkLocale(tag); err != nil {
				return nil, err
			}
			if _, err := amjson.Object(byLanguage[tag]); err != nil {
				return nil, fmt.Errorf("%s: %w", tag, err)
			}
		}
		return byLanguage, nil
	}
	a := newAttribute(group, name, "object", dst, decode, func(byLanguage map[string]json.RawMessage) any {
		if byLanguage == nil {
			return map[string]json.RawMessage{}
		}
		return byLanguage
	})
	a.unknownKeys = unknownTextKeys
	return a
}

// unknownTextKeys returns the language tags and keys in the custom page strings raw that match no
// built-in translation. They are usually typos.
func unknownTextKeys(raw json.RawMessage) []string {
	byLanguage, err := amjson.Object(raw)
	if err != nil {
		return nil // the attribute's decode function reports this error
	}
	var unknown []string
	for _, tag := range slices.Sorted(maps.Keys(byLanguage)) {
		if !slices.Contains(language.Tags(), tag) {
			unknown = append(unknown, tag)
			continue
		}
		for _, name := range language.UnknownKeys(byLanguage[tag]) {
			unknown = append(unknown, tag+"."+name)
		}
	}
	return unknown
}

// forwardHeadersAttr defines the setting that maps attributes to forward auth headers. Header names
// must start with "Remote-", because proxies strip only those from incoming requests. Remote-User
// and Remote-Realm are reserved.
func forwardHeadersAttr(group, name string, dst *[]realm.AttributeMapping) attribute {
	a := mappingListAttr(group, name, dst)
	decode := a.decode
	a.allowedValues = "list of `attribute|Remote-Header`"
	a.decode = func(raw json.RawMessage) error {
		list, err := amjson.Strings(raw)
		if err != nil {
			return err
		}
		for _, entry := range list {
			_, header, _ := strings.Cut(entry, "|")
			rest, remote := strings.CutPrefix(strings.ToLower(header), "remote-")
			if !remote || rest == "" || !httpguts.ValidHeaderFieldName(header) {
				return fmt.Errorf("%.80q: the header name must start with Remote-, because proxies remove only those headers from incoming requests", header)
			}
			if rest == "user" || rest == "realm" {
				return errors.New("Remote-User and Remote-Realm are always sent") //nolint:staticcheck // the message starts with a header name
			}
		}
		return decode(raw)
	}
	return a
}
