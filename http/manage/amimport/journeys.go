package amimport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"sojourn/actors/nodes"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/manage/journeys"
	"sojourn/http/manage/migration"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
	"sojourn/internal/shellword"
)

// amsterLogin is the stock chain or journey with which Amster logs in.
const amsterLogin = "amsterService"

var nodeTypes = sync.OnceValue(nodes.Builtin) //nolint:gochecknoglobals // computed once, then read-only

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// addJourneys adds the units of a realm's journeys, scripts and email templates.
func (p *plan) addJourneys(objects, shared []amexport.Object) {
	files := p.export.newFiles()
	unreadable := map[string][]string{} // secrets, by the ID of their node
	for i, o := range slices.Concat(objects, shared) {
		isShared := i >= len(objects)
		isRepeated := p.byKey[key{kind: o.Kind, id: o.ID}] != nil
		if isShared && (isRepeated || isOfRealm(o) || !slices.Contains([]realm.DocumentKind{realm.KindScript, realm.KindEmailTemplate, amexport.KindNodeType}, o.Kind)) {
			continue
		}
		o.Realm = string(realm.Root)
		switch o.Kind { //nolint:exhaustive // files ignores the other kinds
		case realm.KindScript:
			p.addScript(files, o)
		case realm.KindEmailTemplate:
			p.addTemplate(files, o)
		case realm.KindNode:
			c := p.Values.newCleaner(o.Kind)
			o.Body = encode(c.clean(decodeValue(o.Body)))
			unreadable[o.ID] = c.unreadable
		case realm.KindTree, amexport.KindJourney:
			o.Body = encode(p.Values.newCleaner(o.Kind).clean(decodeValue(o.Body)))
		}
		if !isRepeated { // addUnit has compared the two, whatever their encoding
			files.AddObject(o)
		}
	}
	export, err := files.Export(realm.Root)
	if err != nil {
		export.Rejected = []tree.RejectedError{{Name: "all", Err: err}}
	}
	for _, rejected := range export.Rejected {
		p.addUnit(key{kind: realm.KindTree, id: rejected.Name}, "", nil).block("it cannot be read: "+rejected.Err.Error(), nextCorrect)
	}
	for _, text := range export.Ignored {
		p.report(migration.Item{Kind: "part of a journey", Name: text, Status: migration.Unused, Reason: "Sojourn does not use it"})
	}
	stored := p.storedJourneys()
	for _, j := range tree.ValidateImport(stored.Set, export, nodeTypes()) {
		p.addJourney(j, &stored.Resources, unreadable)
	}
	p.linkJourneys(export)
	p.reportLooseNodes(objects, export)
}

// storedJourneys returns the realm's trees, and the names of its scripts and email templates.
func (p *plan) storedJourneys() journeys.Content {
	c := journeys.Content{
		Set:       &tree.Set{Realm: p.target, Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}},
		Resources: journeys.Resources{Scripts: map[string]tree.Script{}, Templates: map[string]json.RawMessage{}},
	}
	for k, d := range p.stored {
		switch k.kind { //nolint:exhaustive // journeys refer to no other kind
		case realm.KindTree:
			if t, err := tree.DecodeTree(k.id, d.Body); err == nil {
				c.Set.Trees[k.id] = t
			}
		case realm.KindScript:
			c.Scripts[k.id] = tree.Script{ID: k.id}
		case realm.KindEmailTemplate:
			c.Templates[k.id] = d.Body
		}
	}
	return c
}

// addScript adds a script. PingAM's own are imported only if something uses them.
func (p *plan) addScript(files *tree.Files, o amexport.Object) {
	s, err := files.Script(o)
	u := p.addUnit(key{kind: o.Kind, id: o.ID}, o.File, scriptBody(s))
	u.Name = cmp.Or(s.Name, o.ID)
	u.isPart = o.IsGlobal || decodeObject(o.Body)["default"] == true
	switch {
	case cmp.Or(o.Err, err) != nil:
		u.block("it cannot be read: "+cmp.Or(o.Err, err).Error(), nextCorrect)
	case s.Text == "":
		u.skip("it is empty")
	}
}

func scriptBody(s tree.Script) object {
	raw, _ := tree.EncodeScript(s) // the server refuses an empty body
	body := decodeObject(raw)
	for _, name := range []string{"_id", "_rev", "_type"} {
		delete(body, name)
	}
	return body
}

func (p *plan) addTemplate(files *tree.Files, o amexport.Object) {
	if body, err := files.Inline(o); err != nil {
		o.Err = err
	} else {
		o.Body = body
	}
	p.addObject(o).isPart = true
}

// addJourney adds a journey, and what its file has in addition.
func (p *plan) addJourney(j tree.ValidatedJourney, stored *journeys.Resources, unreadable map[string][]string) {
	u := p.addUnit(key{kind: realm.KindTree, id: j.Tree.Name}, "", nil)
	u.nodes = map[string]object{}
	documents, err := j.Documents(p.target, nodeTypes())
	if err != nil {
		u.block(err.Error(), nextCorrect)
	}
	for _, d := range documents {
		k := key{kind: d.Kind, id: d.ID}
		c := p.Values.newCleaner(d.Kind)
		switch body := decodeObject(d.Body); {
		case d.Kind == realm.KindTree:
			u.body = body
		case d.Kind == realm.KindNode:
			c.clean(body)
			u.nodes[d.ID] = body
			p.reviewNodeSecrets(u, d.ID, j.Journey, unreadable[d.ID])
		case p.byKey[k] == nil:
			part := p.addUnit(k, "", body)
			part.Name = cmp.Or(j.Scripts[d.ID].Name, d.ID)
			part.isPart = true
		case d.Kind == realm.KindScript && textAt(p.byKey[k].body, "script") == "": // only the journey's copy has the source
			p.byKey[k].body = body
			p.byKey[k].Item = migration.Item{Kind: noun(d.Kind), Name: j.Scripts[d.ID].Name}
		}
		u.missing = append(u.missing, c.missing...)
		if part := p.byKey[k]; part != nil && part != u {
			u.needs = append(u.needs, part)
		}
	}
	for _, name := range sortedKeys(j.Providers) {
		if p.byKey[key{kind: realm.KindIdentityProvider, id: name}] == nil {
			p.addObject(amexport.Object{Kind: realm.KindIdentityProvider, ID: name, Body: j.Providers[name]})
		}
	}
	var errs, lacking []string
	for _, problem := range slices.Concat(journeys.SuggestReplacements(j.Journey, j.Report), journeys.ValidateReferences(j.Journey, nil, stored)) {
		switch text := describeProblem(problem); {
		case problem.Severity == tree.Error:
			errs = append(errs, text)
		case problem.Kind == tree.KindMissingConfig, problem.Kind == journeys.KindMissingDocument:
			lacking = append(lacking, text)
		case problem.Kind != tree.KindUnreachable && problem.Kind != tree.KindProvider:
			u.warn(text)
		}
	}
	switch {
	case j.Tree.Name == amsterLogin:
		u.skip(reasonStock)
	case len(errs) > 0:
		u.block(joinProblems(errs), "Change the journey in PingAM and import again, or import it in the console as a draft and repair it there.")
	case len(lacking) > 0:
		u.addTask("part of journey", joinProblems(lacking), "Add what is missing to the export, and import again.")
	}
}

func joinProblems(texts []string) string {
	const maxTexts = 3
	slices.Sort(texts)
	if texts = slices.Compact(texts); len(texts) > maxTexts {
		texts = append(texts[:maxTexts], fmt.Sprintf(`"sojourn journeys check" lists %d more`, len(texts)-maxTexts))
	}
	return strings.Join(texts, "; ")
}

func describeProblem(p tree.Problem) string {
	if p.Node == "" {
		return p.Text
	}
	return fmt.Sprintf("node %q: %s", cmp.Or(p.DisplayName, string(p.Node)), p.Text)
}

// linkJourneys makes each journey need its inner journeys, and warns about paths that verify too little.
func (p *plan) linkJourneys(export tree.Export) {
	for _, j := range export.Journeys {
		u := p.byKey[key{kind: realm.KindTree, id: j.Tree.Name}]
		for _, id := range sortedKeys(u.nodes) {
			if inner := p.byKey[key{kind: realm.KindTree, id: tree.InnerTreeName(j.Nodes[tree.NodeID(id)])}]; inner != nil {
				u.needs = append(u.needs, inner)
			}
		}
	}
	for _, f := range journeys.AnalyzeCredentials(journeys.Content{Set: &tree.Set{}}, export) {
		if u := p.byKey[key{kind: realm.KindTree, id: f.Journey}]; u != nil && !f.Unknown {
			u.warn(f.Summary() + `; "sojourn journeys check" shows the path`)
		}
	}
}

// nodeTypeName matches the types of nodes. Other objects have a UUID too.
var nodeTypeName = regexp.MustCompile(`(?i)node|designer-|collector|decision`)

// reportLooseNodes reports the separately exported nodes that are in no journey.
func (p *plan) reportLooseNodes(objects []amexport.Object, export tree.Export) {
	used := map[tree.NodeID]tree.Config{}
	for _, j := range export.Journeys {
		maps.Copy(used, j.Nodes)
	}
	for _, o := range objects {
		if _, isUsed := used[tree.NodeID(o.ID)]; o.Kind == realm.KindNode && !isUsed {
			p.report(p.describeOther(o))
		}
	}
}

// scriptReference matches the attributes of settings, clients and identity providers that name a script which runs.
var scriptReference = regexp.MustCompile(`"(oidcClaimsScript|accessTokenModificationScript|transform)":(?:\{[^{}]*"value":)?"([0-9a-fA-F-]{35,36})"`)

// linkScripts makes units need the scripts that they name, and scripts the libraries and email templates that they name.
func (p *plan) linkScripts() {
	named := slices.DeleteFunc(slices.Clone(p.units), func(u *unit) bool {
		return u.kind != realm.KindEmailTemplate && (u.kind != realm.KindScript || u.body["context"] != "LIBRARY")
	})
	for _, u := range p.ofKind(realm.KindScript) {
		s, _ := tree.DecodeScript(encode(u.body)) // an invalid script has no source
		for _, other := range named {
			if strings.Contains(s.Text, `"`+other.Name+`"`) || strings.Contains(s.Text, `'`+other.Name+`'`) {
				u.needs = append(u.needs, other)
			}
		}
	}
	for _, u := range slices.Concat(p.ofKind(realm.KindSettings), p.ofKind(realm.KindClient), p.ofKind(realm.KindIdentityProvider)) {
		if u.kind == realm.KindClient && valueAt(u.body, "overrideOAuth2ClientConfig", "providerOverridesEnabled") != true {
			continue
		}
		for _, match := range scriptReference.FindAllSubmatch(encode(u.body), -1) {
			p.linkScript(u, string(match[1]), key{kind: realm.KindScript, id: string(match[2])})
		}
	}
	for _, u := range p.units {
		for _, s := range u.needs {
			if s.kind == realm.KindScript && len(s.tasks) == 0 && strings.EqualFold(textAt(s.body, "language"), "GROOVY") && !strings.HasPrefix(textAt(s.body, "context"), "SOCIAL_") {
				s.addTask("code of script", "it is stored, but does not run, because it is in Groovy", "Rewrite it in JavaScript in the export, and import again.")
			}
		}
	}
}

func (p *plan) linkScript(u *unit, attribute string, k key) {
	_, isBuiltIn := script.Builtin(k.id)
	switch s := p.byKey[k]; {
	case s != nil && (k.id == script.DefaultClaimsScriptID || k.id == script.DefaultAccessTokenScriptID):
		s.Status = migration.Manual
		s.Reason = "Sojourn runs its own version of this stock script"
		s.Next = `If you have changed the script in PingAM, make the same change with "sojourn scripts".`
	case s != nil:
		u.needs = append(u.needs, s)
	case isBuiltIn, p.isStored(k):
	case attribute == "oidcClaimsScript" && u.kind == realm.KindSettings:
		u.addTask("script of "+u.Kind, "the export lacks the claims script "+k.id+", so requests for ID tokens and user info will fail",
			"Add it to the export, and import again. To use the standard claims instead, remove "+attribute+" from the export, or run: "+
				"sojourn realms set "+shellword.Quote(string(p.target))+" "+u.id+" pluginsConfig."+attribute+"=null")
	default:
		u.addTask("script of "+u.Kind, "the export lacks the script "+k.id, "Add it to the export, and import again.")
	}
}
