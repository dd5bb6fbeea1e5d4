package config

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"sojourn/actors/chain"
	"sojourn/actors/node"
	"sojourn/http/service"
	"sojourn/internal/realm"
)

const (
	chainEntriesKey = "authChainConfiguration"
	// encryptedSuffix marks the copy of a secret that only PingAM can read.
	encryptedSuffix = "-encrypted"
)

var moduleSecrets = sync.OnceValue(chain.Secrets) //nolint:gochecknoglobals // read-only

func prepareModule(d Draft) (json.RawMessage, error) {
	m, err := chain.DecodeModule(d.ID, d.Body)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(m.Settings, func(name string, _ json.RawMessage) bool { return strings.HasSuffix(name, encryptedSuffix) })
	body, dropped, err := moduleSecrets().KeepDocumentSecrets(m.Encode(), d.Stored)
	if err == nil {
		m, err = chain.DecodeModule(d.ID, body)
	}
	if err == nil {
		err = m.Check(d.NodeTypes)
	}
	if err != nil {
		return nil, err
	}
	for _, secret := range dropped {
		d.Warn("removed the stored " + secret + ", because its server may have changed: set it again")
	}
	for _, warning := range m.Warnings() {
		d.Warn(warning)
	}
	return m.Encode(), nil
}

// moduleKey ignores case, as PingAM does.
func moduleKey(name string) Key { return Key{Field: "module name", Value: strings.ToLower(name)} }

func moduleKeys(d realm.Document) []Key { return []Key{moduleKey(d.ID)} }

func minimizeModule(d realm.Document, _ Bodies) json.RawMessage {
	fields := DecodeObject(d.Body)
	maps.DeleteFunc(fields, func(_ string, value any) bool { return value == nil })
	if typ, isObject := fields["_type"].(Object); isObject {
		selectFields(typ, "_id")
	}
	return EncodeValue(fields)
}

func listModuleSecrets(body []byte, _ *node.Registry) []string {
	return listNodeSecrets(body, moduleSecrets())
}

func redactModule(body []byte, _ *node.Registry, reveal bool) (json.RawMessage, []string) {
	secrets := listModuleSecrets(body, nil)
	if reveal || len(secrets) == 0 {
		return body, nil
	}
	fields := DecodeObject(body)
	for _, name := range secrets {
		fields[name] = nil
	}
	return EncodeValue(fields), secrets
}

func moduleForm() Form {
	return Form{
		Section: "authenticationModules", Suffix: ".authenticationModules.json", Key: "authModules", Shorten: shortenType, Expand: expandType,
		Shape: func() *Shape {
			shape := newShape(map[string]string{
				"type":                "The type of module. Its other settings have PingAM's names.",
				"authenticationLevel": "The authentication level of a login in which the module has passed.",
			})
			shape.Lenient = true
			for _, t := range chain.ModuleTypes() {
				shape.Fields["type"].Choices = append(shape.Fields["type"].Choices, string(t))
			}
			return shape
		},
	}
}

func prepareChain(d Draft) (json.RawMessage, error) {
	c, err := chain.Decode(d.ID, d.Body)
	if err != nil {
		return nil, err
	}
	body := EncodeValue(c)
	if err := checkKnown("", DecodeObject(d.Body), nil, DecodeObject(body), true); err != nil {
		return nil, err
	}
	for _, warning := range c.Warnings() {
		d.Warn(warning)
	}
	return body, nil
}

// checkChains refuses a chain that lacks a module.
func checkChains(ctx context.Context, tx *Tx, writes []Write) (refusals Refusals, err error) {
	get := tx.Getter(ctx)
	for _, w := range writes {
		if w.After == nil {
			continue
		}
		c, _ := chain.Decode(w.ID, w.After) // see prepareChain
		modules, err := c.LoadModules(get, w.Realm)
		if errors.Is(err, chain.ErrUnusable) {
			refusals.add(w, service.Invalid("", "The chain %s", err.Error()))
			continue
		} else if err != nil {
			return nil, err
		}
		warnings := c.LevelWarnings(modules)
		if _, err := get(realm.KindTree, w.Realm, w.ID); err == nil {
			warnings = append(warnings, "it does not run, because the realm has a journey of the same name: delete that journey to use the chain")
		} else if !errors.Is(err, realm.ErrNoDocument) {
			return nil, err
		}
		for _, warning := range warnings {
			tx.draft(w.documentWith(w.After), w.Before).Warn(warning)
		}
	}
	return refusals, nil
}

func chainReferences(d realm.Document) (keys []Key) {
	c, _ := chain.Decode(d.ID, d.Body) // an invalid chain has only the entries before its error
	for _, e := range c.Entries {
		keys = append(keys, moduleKey(e.Module))
	}
	return keys
}

func minimizeChain(d realm.Document, _ Bodies) json.RawMessage {
	fields := DecodeObject(d.Body)
	isEmpty := func(_ string, value any) bool {
		return slices.Contains([]string{"[]", "{}"}, string(EncodeValue(value)))
	}
	entries, _ := fields[chainEntriesKey].([]any)
	for _, entry := range entries {
		object, _ := entry.(Object)
		maps.DeleteFunc(object, isEmpty)
	}
	maps.DeleteFunc(fields, isEmpty)
	return EncodeValue(fields)
}

func chainForm() Form {
	return Form{
		Section: "authenticationChains", Suffix: ".authenticationChains.json", Key: "authChains",
		Shape: func() *Shape {
			return newShape(map[string]string{
				"modules":               "The modules in their order, each with the keys module, criteria and optionally options.",
				"loginSuccessUrl":       "The redirect URL after a successful login.",
				"loginFailureUrl":       "The redirect URL after a failed login.",
				"loginPostProcessClass": "No effect.",
			})
		},
		Shorten: func(id string, body Object) (string, Object) {
			renameField(body, chainEntriesKey, "modules")
			return id, body
		},
		Expand: func(id string, entry Object) (string, Object) {
			renameField(entry, "modules", chainEntriesKey)
			return id, entry
		},
	}
}
