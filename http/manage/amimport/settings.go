package amimport

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"sojourn/http/manage/migration"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// groupSojourn is the group in which PingAM's documents hold the attributes that Sojourn defines.
const groupSojourn = "sojournConfig"

func authenticationKey() key { return key{kind: realm.KindSettings, id: realm.DocumentAuthentication} }

// exportedDefault returns the name of the default login in the export, or "".
func (p *plan) exportedDefault() string {
	if u := p.byKey[authenticationKey()]; u != nil {
		return textAt(u.body, "core", "orgConfig")
	}
	return ""
}

// stockSuccessURL matches the default values of loginSuccessUrl, which lead to pages that only PingAM has.
var stockSuccessURL = regexp.MustCompile(`^\["((/am|/openam)?/console|/enduser/\?realm=[^"]*)"\]$`)

// upgradeSettings moves the values of PingAM 6.5 and 7.0 to where later releases have them.
func upgradeSettings(body object) {
	for name, oldGroup := range map[string]string{"oidcClaimsScript": "coreOIDCConfig", "accessTokenModificationScript": "coreOAuth2Config"} {
		group, _ := body[oldGroup].(object)
		if group[name] == nil {
			continue
		}
		plugins := object{name: group[name]}
		existing, _ := body["pluginsConfig"].(object)
		maps.Copy(plugins, existing)
		body["pluginsConfig"] = plugins
		delete(group, name)
	}
	if group, _ := body["postauthprocess"].(object); stockSuccessURL.Match(encode(group["loginSuccessUrl"])) {
		delete(group, "loginSuccessUrl")
	}
}

// addRealmItself adds the target realm with its aliases, and its missing parents.
func (p *plan) addRealmItself(objects []amexport.Object) {
	var aliases []any
	file := ""
	for _, o := range objects {
		if o.Kind == realm.KindRealm {
			body, _ := p.Values.readBody(o)
			aliases = listAt(body, "aliases")
			file = o.File
		}
	}
	if p.target == realm.Root {
		if file != "" {
			p.report(migration.Item{Kind: "realm", Name: string(p.target), File: file, Status: migration.Unused, Reason: "the top-level realm needs no aliases"})
		}
		return
	}
	own := key{kind: realm.KindRealm, id: string(p.target)}
	for i := 1; i < len(own.id) && !p.isStored(own); i++ {
		if own.id[i] == '/' {
			p.addUnit(key{kind: realm.KindRealm, id: own.id[:i]}, "", nil)
		}
	}
	u := p.addUnit(own, file, nil)
	all := listAt(decodeObject(p.stored[own].Body), "aliases")
	for _, alias := range aliases {
		if text := textAt(alias); text != path.Base(string(p.source)) && !slices.Contains(all, any(text)) {
			all = append(all, text)
			u.body = object{"aliases": all}
		}
	}
}

// addTerms adds the active terms and conditions of PingIDM to the realm's own settings.
func (p *plan) addTerms(objects []amexport.Object) {
	i := slices.IndexFunc(objects, func(o amexport.Object) bool { return o.Kind == amexport.KindTerms })
	if i < 0 {
		return
	}
	terms := objects[i]
	fields := decodeObject(terms.Body)
	k := key{kind: realm.KindSettings, id: realm.DocumentSojourn}
	for _, version := range listAt(fields, "versions") {
		if textAt(version, "version") != textAt(fields, "active") || p.byKey[k] != nil {
			continue
		}
		terms.Body = encode(version)
		inlined, err := p.export.newFiles().Inline(terms)
		u := p.addUnit(k, terms.File, decodeObject(p.stored[k].Body))
		u.Kind = string(amexport.KindTerms)
		u.Name = textAt(version, "version")
		u.body["terms"] = object{"version": u.Name, "texts": decodeObject(inlined)["termsTranslations"], "date": textAt(version, "createDate")}
		if err != nil {
			u.block("they cannot be read: "+err.Error(), nextCorrect)
		}
		return
	}
	p.report(migration.Item{Kind: string(amexport.KindTerms), Name: terms.ID, File: terms.File, Status: migration.Unused, Reason: "no version applies"})
}

// reviewSettings leaves the attributes that only Sojourn has as they are stored, so that an import neither grants
// nor revokes a role or the password grant. It also finds the requirements that Sojourn cannot enforce.
func (p *plan) reviewSettings() {
	for _, u := range slices.Concat(p.ofKind(realm.KindSettings), p.ofKind(realm.KindGlobal), p.ofKind(realm.KindClient)) {
		if u.kind == realm.KindSettings && !slices.Contains(settings.RealmDocumentIDs(), u.id) {
			u.skip("it applies only globally")
			continue
		}
		stored := decodeObject(p.stored[u.key].Body)
		own := u.body
		if wrapper := settings.GlobalWrapperKey(u.id); u.kind == realm.KindGlobal && wrapper != "" {
			own, _ = own[wrapper].(object)
			stored, _ = stored[wrapper].(object)
		}
		delete(own, groupSojourn)
		if own != nil && stored[groupSojourn] != nil {
			own[groupSojourn] = stored[groupSojourn]
		}
		ineffective := settings.IneffectiveInDocument(u.id, u.kind == realm.KindGlobal, encode(u.body))
		if u.kind == realm.KindClient {
			ineffective = settings.IneffectiveInClient(encode(u.body))
		}
		for _, setting := range ineffective {
			if setting.Blocking {
				u.addTask("setting of "+u.Kind, setting.String(), "If the applications can do without it, reset it in the export, and import again.")
			} else {
				u.warn(setting.String())
			}
		}
	}
}

// addGlobalSettings adds settings that all realms inherit. It never changes the cookie or a default login, because
// that would sign everybody out, or lock them out.
func (p *plan) addGlobalSettings(o amexport.Object) {
	item := migration.Item{Kind: noun(realm.KindGlobal), Name: o.ID, File: o.File, Status: migration.Manual}
	body, _ := p.Values.readBody(o)
	switch {
	case o.ID == realm.DocumentPlatform:
		item.Reason = keepsCookie
		item.Next = fmt.Sprintf("Set cookie.domains in the configuration file. The export has %s.", encode(append([]any{}, listAt(body, "cookieDomains")...)))
	case !slices.Contains(settings.RealmDocumentIDs(), o.ID) || strings.HasPrefix(o.ID, realm.DocumentSojourn):
		item.Reason = "they concern the server itself"
		item.Next = `Compare them with "sojourn realms settings @global".`
	case !p.Global:
		item.Reason = "they would change every realm of this server"
		item.Next = "To import them, such as the session timeouts, import again with the global settings (--global)."
	default:
		o.Kind = realm.KindGlobal
		u := p.addObject(o)
		if defaults, isObject := u.body[settings.GlobalWrapperKey(o.ID)].(object); isObject && o.ID == realm.DocumentAuthentication {
			defaults["core"] = valueAt(decodeObject(p.stored[u.key].Body), settings.GlobalWrapperKey(o.ID), "core")
		}
		return
	}
	p.report(item)
}
