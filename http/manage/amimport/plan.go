package amimport

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"sojourn/http/changelog"
	"sojourn/http/manage/migration"
	"sojourn/http/wire"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
	"sojourn/internal/shellword"
)

// key identifies a document within a realm.
type key struct {
	kind realm.DocumentKind
	id   string
}

func keyOf(a changelog.Address) key { return key{kind: realm.DocumentKind(a.Kind), id: a.ID} }

// unit is an object that is imported completely or not at all. Its Status is empty until that is decided.
type unit struct {
	migration.Item
	key

	// body is that of the document with the unit's key, or nil if there is none.
	body object
	// nodes holds the bodies of a journey's nodes by ID.
	nodes map[string]object
	needs []*unit
	// isPart is true if the unit is imported only for another that needs it.
	isPart bool
	// missing names its placeholders without a value.
	missing []string
	// isRefused is true if the unit itself is invalid, which those can be the cause of.
	isRefused bool
	// tasks are the blockers that remain after it is imported, such as a secret to set.
	tasks []migration.Item
}

func (u *unit) block(reason, next string) {
	if u.Status == "" {
		u.Status = migration.Blocked
		u.Reason = reason
		u.Next = next
	}
}

func (u *unit) skip(reason string) {
	u.Status = migration.Unused
	u.Reason = reason
	u.Next = ""
}

func (u *unit) warn(text string) {
	if !slices.Contains(u.Warnings, text) {
		u.Warnings = append(u.Warnings, text)
	}
}

func (u *unit) addTask(kind, reason, next string) {
	u.tasks = append(u.tasks, migration.Item{Kind: kind, Name: u.Name, File: u.File, Status: migration.Blocked, Reason: reason, Next: next})
}

// The usual reasons and next steps.
const (
	reasonStock = "stock configuration"
	nextCorrect = "Correct it in PingAM or in the export, and import again."
	nextDepends = "Resolve that blocker, and import again."
	nextRealm   = "Resolve that, or import the realm under another name."
)

// plan holds the units of one realm, or of the global settings.
type plan struct {
	Options

	export         *Export
	source, target realm.Name
	// stored holds the documents that the server has for the target, without their secrets.
	stored map[key]changelog.Document
	// inForce holds the target's effective settings by ID. A new realm has the global ones.
	inForce map[string]wire.SettingInForce
	units   []*unit
	byKey   map[key]*unit
	// lostChainFile is an unreadable file that may hold a chain, or "".
	lostChainFile string
}

// noun returns the report's name for a kind.
func noun(kind realm.DocumentKind) string {
	return cmp.Or(map[realm.DocumentKind]string{
		realm.KindGlobal: "global settings", realm.KindTree: "journey", realm.KindEmailTemplate: "email template",
		realm.KindIdentityProvider: "identity provider", realm.KindAuthChain: "chain", realm.KindAuthModule: "module",
		realm.KindResourceType: "resource type", realm.KindPolicySet: "policy set",
	}[kind], string(kind))
}

// report adds an item that has no document.
func (p *plan) report(item migration.Item) { p.units = append(p.units, &unit{Item: item}) }

// addUnit returns the unit of a document, which it adds unless the export repeats the document.
func (p *plan) addUnit(k key, file string, body object) *unit {
	if u := p.byKey[k]; u != nil {
		if !bytes.Equal(encode(u.body), encode(body)) {
			u.block(fmt.Sprintf("%s and %s define it differently", u.File, file), "Remove one of them from the export, and import again.")
		}
		return u
	}
	u := &unit{Item: migration.Item{Kind: noun(k.kind), Name: k.id, File: file}, key: k, body: body}
	p.units = append(p.units, u)
	p.byKey[k] = u
	return u
}

// readBody returns the body of o's document, and the placeholders and secrets that it lacks.
func (v Values) readBody(o amexport.Object) (object, *cleaner) {
	body := decodeObject(o.Body)
	for _, name := range []string{"_id", "_rev", "_provider", "location", "nextDescendents"} {
		delete(body, name)
	}
	if typeID := textAt(body, "_type", "_id"); slices.Contains([]realm.DocumentKind{realm.KindAuthModule, realm.KindAgent, realm.KindIdentityProvider}, o.Kind) {
		body["_type"] = object{"_id": typeID, "name": cmp.Or(textAt(body, "_type", "name"), typeID), "collection": true}
	} else {
		delete(body, "_type")
	}
	if o.Kind == realm.KindSettings {
		upgradeSettings(body)
	}
	c := v.newCleaner(o.Kind)
	c.clean(body)
	if o.Kind == realm.KindClient && body["coreOAuth2ClientConfig"] == nil {
		regroupClient(body)
	}
	return body, c
}

// addObject adds the unit of an object that is stored as one document.
func (p *plan) addObject(o amexport.Object) *unit {
	body, found := p.Values.readBody(o)
	id, missing := p.Values.resolveText(o.ID)
	u := p.addUnit(key{kind: o.Kind, id: cmp.Or(id, o.File)}, o.File, body)
	u.missing = append(found.missing, missing...)
	switch {
	case o.Err != nil:
		u.block("it cannot be read: "+o.Err.Error(), nextCorrect)
	case len(missing) > 0:
		p.refuse(u, "its name has a placeholder")
	case id == "":
		u.block("it has no name", nextCorrect)
	}
	return u
}

// refuse blocks a unit that the server does not accept.
func (p *plan) refuse(u *unit, reason string) {
	u.isRefused = true
	slices.Sort(u.missing)
	u.missing = slices.Compact(u.missing)
	if len(u.missing) == 0 {
		u.block(reason, nextCorrect)
		return
	}
	reason, _, _ = strings.Cut(reason, ": write the value") // that advice is for "realms apply"
	u.block(reason, "Supply a value for each of its placeholders ("+strings.Join(u.missing, ", ")+"), and import again.")
}

// ofKind returns the undecided units of one kind.
func (p *plan) ofKind(kind realm.DocumentKind) []*unit {
	return slices.DeleteFunc(slices.Clone(p.units), func(u *unit) bool { return u.kind != kind || u.Status != "" })
}

func (p *plan) isStored(k key) bool {
	_, exists := p.stored[k]
	return exists
}

// command returns a command line that concerns the target realm.
func (p *plan) command(words ...string) string {
	quoted := []string{"sojourn"}
	for _, word := range append(words, "--realm", string(p.target)) {
		quoted = append(quoted, shellword.Quote(word))
	}
	return strings.Join(quoted, " ")
}

// addRealm adds the units of a realm's objects. shared holds the objects that belong to no realm.
func (p *plan) addRealm(objects, shared []amexport.Object) {
	p.addRealmItself(objects)
	for _, o := range objects {
		switch o.Kind { //nolint:exhaustive // the others are parts of journeys, or are not imported
		case realm.KindSettings, realm.KindClient, realm.KindIdentityProvider, realm.KindWebhook, realm.KindAgent,
			realm.KindAuthChain, realm.KindAuthModule, realm.KindResourceType, realm.KindPolicySet, realm.KindPolicy:
			p.addObject(o)
		case amexport.KindOther, amexport.KindIdentityStore, amexport.KindVariable, amexport.KindNodeType:
			p.report(p.describeOther(o))
		}
	}
	all := slices.Concat(objects, shared)
	p.addJourneys(objects, shared)
	p.addTerms(all)
	p.reviewSecurity()
	p.linkChains(all)
	p.linkPolicies(all)
	p.linkScripts()
	p.deriveGrantTypes()
	p.reviewSettings()
	p.reviewSecrets()
}

// settle blocks the units that need a blocked one, and returns those to import.
func (p *plan) settle() (selected []*unit) {
	for isChanged := true; isChanged; {
		isChanged = false
		for _, u := range p.units {
			i := slices.IndexFunc(u.needs, func(n *unit) bool {
				return n.Status == migration.Blocked && (isAuthorization(n.kind) || !p.isStored(n.key))
			})
			if u.Status != "" || i < 0 {
				continue
			}
			reason := fmt.Sprintf("it needs the %s %q, which is blocked", u.needs[i].Kind, u.needs[i].Name)
			if u.kind == realm.KindPolicySet {
				reason += "; " + wholeSets
			}
			u.block(reason, nextDepends)
			isChanged = true
		}
	}
	isSelected := map[*unit]bool{}
	var include func(u *unit)
	include = func(u *unit) {
		if u.Status == "" && !isSelected[u] {
			isSelected[u] = true
			for _, needed := range u.needs {
				include(needed)
			}
		}
	}
	for _, u := range p.units {
		if !u.isPart {
			include(u)
		}
	}
	return slices.DeleteFunc(slices.Clone(p.units), func(u *unit) bool { return !isSelected[u] })
}

// documents returns the documents of the units, and the units of each document.
func (p *plan) documents(units []*unit) (documents []changelog.Document, owners map[key][]*unit) {
	owners = map[key][]*unit{}
	add := func(u *unit, k key, body object) {
		if owners[k] = append(owners[k], u); len(owners[k]) > 1 {
			return
		}
		d := changelog.Document{Address: changelog.Address{Kind: string(k.kind), Realm: string(p.target), ID: k.id}}
		if k.kind == realm.KindRealm {
			d.Realm = string(realm.Root)
		}
		if body != nil {
			d.Body = encode(body)
		}
		documents = append(documents, d)
	}
	for _, u := range units {
		if u.body != nil || u.kind == realm.KindRealm {
			add(u, u.key, u.body)
		}
		for _, id := range sortedKeys(u.nodes) {
			add(u, key{kind: realm.KindNode, id: id}, u.nodes[id])
		}
	}
	return documents, owners
}

// items returns the report's items, once the imported units have a status.
func (p *plan) items() (items []migration.Item) {
	isNeeded := map[*unit]bool{}
	for _, u := range p.units {
		for _, needed := range u.needs {
			isNeeded[needed] = isNeeded[needed] || u.Status != "" && u.Status != migration.Unused
		}
	}
	for _, u := range p.units {
		switch {
		case u.isPart && !isNeeded[u] && (u.Status == "" || u.Status == migration.Blocked):
			u.skip("nothing imported uses it")
		case u.kind == realm.KindPolicySet && u.body == nil && u.Status == migration.Unchanged:
			continue // the export has only its policies
		case u.Status == "":
			u.skip("only blocked objects use it")
		}
		if u.Status == migration.Unused || u.Status == migration.Blocked {
			u.Warnings = nil
			u.tasks = nil
		}
		items = append(append(items, u.Item), u.tasks...)
	}
	slices.SortStableFunc(items, func(a, b migration.Item) int { return cmp.Compare(strings.ToLower(a.Kind), strings.ToLower(b.Kind)) })
	return items
}
