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

// pages are the attributes of the group "pages": how a realm's login page looks.
func pages(t *realm.Theme) []attribute {
	const group = "pages"
	return []attribute{
		text(group, "name", &t.Name, "string", checkTitle).does("The name of your organization or service, shown in page titles."),
		text(group, "logo", &t.Logo, "image data URL of at most 16 KiB, or a path on this site", realm.CheckLogo).does("The logo at the top of the login pages."),
		text(group, "accent", &t.Accent, "color, such as `#17604f`", realm.CheckAccent).
			does("The color of links and of the primary button. Dark mode uses a lighter variant. A color with too little contrast is rejected."),
		text(group, "stylesheet", &t.Style, "CSS, at most 16 KiB", realm.CheckStyle).does("Custom CSS, applied after the built-in stylesheet. It cannot load resources from other sites."),
		text(group, "forgottenPasswordUrl", &t.Forgotten, "URL", realm.CheckLink).does("The target of the forgotten password link, such as `?service=ResetPassword`. If empty, the link is hidden."),
		text(group, "registrationUrl", &t.Registration, "URL", realm.CheckLink).does("The target of the registration (sign-up) link. If empty, the link is hidden."),
		links(group, "links", &t.Links).does("Links in the footer of the login pages."),
		wording(group, "texts", &t.Texts).
			does("Overrides the built-in wording by language, for example `{\"en\":{\"signIn\":\"Log " +
				"in\"}}`. The keys are listed in the source directory `internal/language/texts`."),
	}
}

const maxTitle = 200

func checkTitle(text string) error {
	if len(text) > maxTitle {
		return fmt.Errorf("the value must not be longer than %d bytes", maxTitle)
	}
	return nil
}

const maxLinks = 10

func links(group, name string, to *[]realm.Link) attribute {
	read := func(raw json.RawMessage) (all []realm.Link, err error) {
		list, err := amjson.Texts(raw)
		if len(list) > maxLinks {
			return nil, fmt.Errorf("at most %d links are allowed", maxLinks)
		}
		for _, text := range list {
			link, err := realm.ParseLink(text)
			if err != nil {
				return nil, err
			}
			all = append(all, link)
		}
		return all, err
	}
	a := value(group, name, "list of `text|URL`", to, read, func(all []realm.Link) any {
		list := []string{}
		for _, l := range all {
			list = append(list, l.Text+"|"+l.URL)
		}
		return list
	})
	a.list = true
	return a
}

// wording are texts by language: an object of objects of texts.
func wording(group, name string, to *map[string]json.RawMessage) attribute {
	read := func(raw json.RawMessage) (map[string]json.RawMessage, error) {
		all, err := amjson.Object(raw)
		if err != nil || len(all) == 0 {
			return nil, err
		}
		for _, tag := range slices.Sorted(maps.Keys(all)) {
			if err := checkLocale(tag); err != nil {
				return nil, err
			}
			if _, err := amjson.Object(all[tag]); err != nil {
				return nil, fmt.Errorf("%s: %w", tag, err)
			}
		}
		return all, nil
	}
	a := value(group, name, "object", to, read, func(all map[string]json.RawMessage) any {
		if all == nil {
			return map[string]json.RawMessage{}
		}
		return all
	})
	a.unknown = misspelt
	return a
}

// misspelt are the names in somebody's own texts that pages have nothing for.
func misspelt(raw json.RawMessage) []string {
	all, err := amjson.Object(raw)
	if err != nil {
		return nil // read has told
	}
	var unknown []string
	for _, tag := range slices.Sorted(maps.Keys(all)) {
		if !slices.Contains(language.Tags(), tag) {
			unknown = append(unknown, tag)
			continue
		}
		for _, name := range language.Unknown(all[tag]) {
			unknown = append(unknown, tag+"."+name)
		}
	}
	return unknown
}

// headers is a mapping whose names are headers that proxies know as identity: whatever
// begins with "Remote-", and is not set already.
func headers(group, name string, to *[]realm.Mapping) attribute {
	a := mappings(group, name, to)
	read := a.read
	a.values = "list of `attribute|Remote-Header`"
	a.read = func(raw json.RawMessage) error {
		list, err := amjson.Texts(raw)
		if err != nil {
			return err
		}
		for _, text := range list {
			_, header, _ := strings.Cut(text, "|")
			rest, remote := strings.CutPrefix(strings.ToLower(header), "remote-")
			if !remote || rest == "" || !httpguts.ValidHeaderFieldName(header) {
				return fmt.Errorf("%.80q: the header name must start with Remote-, because proxies remove only those headers from incoming requests", header)
			}
			if rest == "user" || rest == "realm" {
				return errors.New("Remote-User and Remote-Realm are always sent") //nolint:staticcheck // names of headers
			}
		}
		return read(raw)
	}
	return a
}
