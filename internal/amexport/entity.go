package amexport

import (
	"cmp"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// splitEntity returns the object in a file of Amster or of the file-based configuration. The file has the form
// {"metadata": {"realm", "entityType", "entityId"}, "data": {...}}.
func (o Object) splitEntity(file fields) ([]Object, error) {
	raw, err := amjson.Object(file["metadata"])
	if err != nil {
		return nil, fmt.Errorf("/metadata: %w", err)
	}
	metadata := fields(raw)
	if raw, err = amjson.Object(file["data"]); err != nil {
		return nil, fmt.Errorf("/data: %w", err)
	}
	data := fields(raw)
	if id := data["_id"]; !amjson.IsAbsent(id) {
		if _, err := amjson.String(id); err != nil {
			return nil, fmt.Errorf("/data/_id: %w", err)
		}
	}
	o.IsEntity = true
	o.Type = metadata.text("entityType")
	o.ID = cmp.Or(data.text("_id"), metadata.text("entityId"))
	o.Body = file["data"]
	o.Realm = cmp.Or(metadata.text("realm"), o.Realm)
	o.IsGlobal = metadata.text("realm") == "" && (o.IsGlobal || string(metadata["realm"]) == "null" && o.Realm == "")
	if metadata.text("uid") != "" {
		return []Object{o.classifyEntry(metadata, data)}, nil
	}
	o.ID = strings.TrimPrefix(o.ID, "default/")
	return []Object{o.classify(data)}, nil
}

// classifyEntry is like classify, for the file-based configuration. Its files are the entries of PingAM's
// configuration directory: the entity type names the service, and sunServiceID the type within it.
func (o Object) classifyEntry(metadata, data fields) Object {
	dn := strings.ToLower(metadata.text("uid"))
	id, isInstance := strings.CutPrefix(o.ID, "default/")
	isOwn := strings.HasPrefix(dn, "ou=default,ou=organizationconfig,") && !strings.EqualFold(path.Base(o.File), "defaultconfig.json")
	o.ID = id
	o.IsGlobal = strings.Contains(dn, "ou=globalconfig,") || !isInstance && !isOwn
	if kind := kindOfFields(id, data); kind == realm.KindTree || kind == realm.KindScript || kind == realm.KindRealm || kind == "" && isUUID(id) {
		o.IsGlobal = o.IsGlobal && kind == realm.KindScript
		return o.classify(data)
	}
	settingsCount := len(slices.DeleteFunc(slices.Collect(maps.Keys(data)), func(name string) bool { return strings.HasPrefix(name, "_") }))
	moduleType, moduleName := moduleOfService(o.Type)
	isChains := strings.EqualFold(o.Type, "iPlanetAMAuthConfiguration")
	switch subtype := metadata.text("sunServiceID"); {
	case o.IsGlobal && settingsCount > 0 && settingsID(o.Type) != "":
		o.ID = o.Type
		o.Type = TypeGlobalEntry
		return o
	case o.IsGlobal && !isInstance, !o.IsGlobal && !isInstance && settingsCount == 0 && moduleType == "",
		isChains && strings.EqualFold(id, "Configurations"): // the parent of the chains
		o.ID = o.Type
		o.Type = TypeDefaults
		return o
	case o.IsGlobal:
		return o
	case moduleType != "":
		o.Kind = realm.KindAuthModule
		if !isInstance {
			o.ID = moduleName
		}
		o.Body = data.withType(moduleType)
		return o
	case isChains && strings.Contains(id, "/"):
		o.Kind = realm.KindAuthChain
		o.ID = path.Base(id)
		o.Body, o.Err = convertChain(data)
		return o
	case !isInstance:
		o.ID = o.Type
	case subtype != "":
		o.Body = data.withType(subtype)
		if strings.EqualFold(o.Type, "AgentService") {
			o.Type = subtype
		}
	}
	return o.classify(data)
}

// withType sets the type of an object, and returns its JSON.
func (f fields) withType(id string) json.RawMessage {
	f["_type"], _ = amjson.Marshal(map[string]string{"_id": id}) // cannot fail for strings
	body, _ := amjson.Marshal(f)                                 // cannot fail, because it was decoded from JSON
	return body
}

// moduleOfService returns the type of the authentication modules that a service configures, and the name of the
// instance that PingAM creates. Both are empty for other services.
func moduleOfService(service string) (typ, instance string) {
	name, isModule := strings.CutPrefix(service, "sunAMAuth")
	if !isModule {
		name, isModule = strings.CutPrefix(service, "iPlanetAMAuth")
	}
	instance, hasSuffix := strings.CutSuffix(name, "Service")
	switch {
	case !isModule || !hasSuffix:
		return "", ""
	case instance == "AD":
		return "activedirectory", instance
	}
	return strings.ToLower(instance), instance
}

// convertChain returns a chain whose entries are an XML string as the REST API has it. Each value in the XML is
// "MODULE CRITERIA OPTION=VALUE...".
func convertChain(chain fields) (json.RawMessage, error) {
	type entry struct {
		Module   string            `json:"module"`
		Criteria string            `json:"criteria"`
		Options  map[string]string `json:"options"`
	}
	for _, name := range slices.Sorted(maps.Keys(chain)) {
		text, _ := amjson.String(chain[name]) // another value holds no entries
		if !strings.Contains(text, "<AttributeValuePair") {
			continue
		}
		var parsed struct {
			Values []string `xml:"Value"`
		}
		if err := xml.Unmarshal([]byte(text), &parsed); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		entries := []entry{}
		for _, value := range parsed.Values {
			words := strings.Fields(value)
			if len(words) < 2 {
				return nil, fmt.Errorf("%s: the entry %.80q lacks its module or criteria", name, value)
			}
			e := entry{Module: words[0], Criteria: words[1], Options: map[string]string{}}
			for _, option := range words[2:] {
				key, setting, _ := strings.Cut(option, "=")
				e.Options[key] = setting
			}
			entries = append(entries, e)
		}
		delete(chain, name)
		chain["authChainConfiguration"], _ = amjson.Marshal(entries) // cannot fail for strings
	}
	return amjson.Marshal(chain)
}
