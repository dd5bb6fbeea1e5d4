package realmdir

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"sojourn/http/changelog"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// Directory is the configuration that the files of a realms directory define.
type Directory struct {
	// Errors lists the mistakes in the files. What they concern is missing from the result of Desired.
	Errors []FileError
	// skipped lists the stock objects of PingAM that are missing too, but are nobody's mistake.
	skipped []FileError

	name        string
	kinds       config.Table
	definitions []definition
	scopes      map[scope]*scopeState
	texts       map[string][]byte // by file, for finding lines
	// references holds the files that the configuration files refer to, such as script sources and secrets.
	references []realmFile
	// kept holds the documents whose stored version stays, because their definition or deletion is invalid.
	kept map[config.Address]bool
}

// definition is a document in a file. A script can have several, if journeys contain it.
type definition struct {
	realm.Document

	file string
	line int // 0 if the document must be found by its ID
	// journey is the journey that is valid only together with the document, if any.
	journey string
}

// scopeState is what the files say about one realm, or about the global settings.
type scopeState struct {
	// isIncomplete is true if a file could not be understood, so that nothing may be deleted.
	isIncomplete bool
	// lacksSettings is true if some settings are invalid, and lacksJourney if some journey is.
	lacksSettings, lacksJourney bool
	// lacksPolicy is true if some authorization policy is invalid.
	lacksPolicy bool
	// sections holds the sections that its files have, even if empty.
	sections map[string]bool
}

func (d *Directory) state(s scope) *scopeState {
	if d.scopes[s] == nil {
		d.scopes[s] = &scopeState{sections: map[string]bool{}}
	}
	return d.scopes[s]
}

func scopeOf(d realm.Document) scope {
	return scope{realm: config.OwnerOf(d), global: d.Kind == realm.KindGlobal}
}

// FileError is a mistake in a realms directory. Line is 0 if it concerns a whole file, and File is the directory if
// it concerns a document that no file defines.
type FileError struct {
	File string
	Line int
	Err  error
}

func (e FileError) Error() string {
	if e.Line == 0 {
		return fmt.Sprintf("%s: %v", e.File, e.Err)
	}
	return fmt.Sprintf("%s:%d: %v", e.File, e.Line, e.Err)
}

func (d *Directory) addError(file string, line int, err error) {
	d.Errors = append(d.Errors, FileError{File: filepath.Join(d.name, file), Line: line, Err: err})
}

// Locate returns the server's remark about a document, with the file and line that define it.
func (d *Directory) Locate(remark changelog.Remark) FileError {
	address := config.AddressOf(config.DocumentOf(changelog.Document{Address: remark.Address}))
	located := FileError{File: d.name, Err: fmt.Errorf("%s %.80q: %s", d.kinds.Of(address.Kind).Noun, remark.ID, remark.Message)}
	i := slices.IndexFunc(d.definitions, func(def definition) bool { return config.AddressOf(def.Document) == address })
	if i < 0 {
		located.Err = fmt.Errorf("realm %s, %w", remark.Realm, located.Err)
		return located
	}
	def := d.definitions[i]
	keys := []string{def.journey, def.ID}
	if def.line > 0 {
		keys = nil
	}
	keys = slices.Concat(keys, strings.Split(remark.Attribute, "."), []string{remark.Attribute})
	located.File = filepath.Join(d.name, def.file)
	located.Line = cmp.Or(findKeyLine(d.texts[def.file], def.line, keys...), def.line)
	return located
}

// Desired returns the valid definitions that concern the realm root and those below it. A realm that has no
// definition of its own, like the parent of another, only needs to exist.
func (d *Directory) Desired(root realm.Name) (desired config.Desired) {
	isListed := map[config.Address]bool{}
	add := func(document realm.Document) {
		if address := config.AddressOf(document); !isListed[address] && config.OwnerOf(document).IsWithin(root) {
			isListed[address] = true
			desired.Documents = append(desired.Documents, document)
		}
	}
	for _, def := range slices.Backward(d.definitions) { // a journey's copy of a script is the one that it was validated with
		add(def.Document)
	}
	slices.Reverse(desired.Documents)
	for _, s := range slices.SortedFunc(maps.Keys(d.scopes), func(a, b scope) int { return cmp.Compare(a.realm, b.realm) }) {
		if s.global {
			desired.Global = root == realm.Root
		} else if s.realm.IsWithin(root) {
			desired.Realms = append(desired.Realms, s.realm)
		}
		for name := s.realm; name != realm.Root; name = realm.Name(path.Dir(string(name))) {
			add(realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(name)})
		}
	}
	return desired
}

// reject records refusals, and removes what depends on the refused documents from the definitions. It reports whether
// that makes a difference.
func (d *Directory) reject(refusals []changelog.Remark) (isDifferent bool) {
	var invalid []definition
	for _, refusal := range refusals {
		refused := config.DocumentOf(changelog.Document{Address: refusal.Address})
		address := config.AddressOf(refused)
		isDifferent = isDifferent || !d.kept[address]
		if !d.kept[address] && d.isUnusableStock(address) {
			d.skipped = append(d.skipped, d.Locate(refusal))
		} else if !d.kept[address] {
			d.Errors = append(d.Errors, d.Locate(refusal))
		} else if refused.Kind == realm.KindRealm && d.scopes[scopeOf(refused)] != nil { // it is refused even without its aliases
			isDifferent = true
			maps.DeleteFunc(d.scopes, func(s scope, _ *scopeState) bool { return s.realm.IsWithin(realm.Name(refused.ID)) })
		}
		d.kept[address] = true
		for _, def := range d.definitions {
			if config.AddressOf(def.Document) == address {
				invalid = append(invalid, def)
			}
		}
	}
	for _, def := range invalid {
		d.drop(def)
	}
	d.definitions = slices.DeleteFunc(d.definitions, func(def definition) bool { return d.scopes[scopeOf(def.Document)] == nil })
	return isDifferent || len(invalid) > 0
}

// isUnusableStock reports whether a refused document is a module or chain that every export of PingAM has. Skipping it
// opens no login, because a chain that needs a missing module is refused as a whole.
func (d *Directory) isUnusableStock(address config.Address) bool {
	i := slices.IndexFunc(d.definitions, func(def definition) bool { return config.AddressOf(def.Document) == address })
	if i < 0 || isYAML(d.definitions[i].file) {
		return false
	}
	if address.Kind == realm.KindAuthChain {
		return address.ID == "amsterService"
	}
	typ, _ := config.DecodeObject(d.definitions[i].Body)["_type"].(config.Object)
	return address.Kind == realm.KindAuthModule && typ["_id"] == address.ID && slices.Contains([]string{"amster", "federation", "oath", "sae"}, address.ID)
}

// drop removes an invalid definition, together with the rest of its journey or realm.yaml.
func (d *Directory) drop(invalid definition) {
	isWholeFile := isYAML(invalid.file) && hasRealmFileName(invalid.file)
	if state := d.scopes[scopeOf(invalid.Document)]; isWholeFile && state != nil {
		state.isIncomplete = true
	}
	d.definitions = slices.DeleteFunc(d.definitions, func(def definition) bool {
		isSame := def.journey == invalid.journey && (def.journey != "" || config.AddressOf(def.Document) == config.AddressOf(invalid.Document))
		if def.file != invalid.file || !isSame && !isWholeFile {
			return false
		}
		d.keep(def)
		return true
	})
}

// keep retains the stored version of a document whose definition is invalid.
func (d *Directory) keep(def definition) {
	d.kept[config.AddressOf(def.Document)] = true
	if state := d.scopes[scopeOf(def.Document)]; state != nil {
		state.lacksSettings = state.lacksSettings || def.Kind == realm.KindSettings || def.Kind == realm.KindGlobal
		state.lacksJourney = state.lacksJourney || def.Kind == realm.KindTree
		state.lacksPolicy = state.lacksPolicy || def.Kind == realm.KindPolicy
	}
}

// lacksSettings reports whether some of the settings that apply to a realm are invalid.
func (d *Directory) lacksSettings(name realm.Name) bool {
	return slices.ContainsFunc([]scope{{realm: name}, {realm: realm.Root, global: true}}, func(s scope) bool {
		return d.scopes[s] != nil && d.scopes[s].lacksSettings
	})
}

// isHeldBack reports whether a document is a policy of a realm that may have an invalid one. The realm's policies then
// stay as they are, because leaving out a deny or a step-up would widen access.
func (d *Directory) isHeldBack(document realm.Document) bool {
	state := d.scopes[scopeOf(document)]
	return document.Kind == realm.KindPolicy && state != nil && (state.lacksPolicy || state.isIncomplete)
}

// mayDelete reports whether a stored document is certainly not meant to be defined by an invalid file.
func (d *Directory) mayDelete(stored realm.Document) bool {
	state := d.scopes[scopeOf(stored)]
	isUsedByJourneys := stored.Kind == realm.KindScript || stored.Kind == realm.KindEmailTemplate
	return !d.kept[config.AddressOf(stored)] && !d.isHeldBack(stored) && (state == nil || !state.isIncomplete && (!state.lacksJourney || !isUsedByJourneys))
}
