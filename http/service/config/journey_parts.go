package config

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/google/uuid"

	"sojourn/actors/catalog"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/service"
	"sojourn/internal/realm"
)

func prepareTree(d Draft) (json.RawMessage, error) {
	t, err := tree.DecodeTree(d.ID, d.Body)
	if _, strictErr := tree.DecodeTreeStrict(d.ID, d.Body); errors.As(strictErr, new(*tree.EntryError)) { // exports have more attributes than it allows
		err = strictErr
	}
	if err != nil {
		return nil, &service.InvalidError{Err: err}
	}
	raw, err := t.Encode()
	if err != nil {
		return nil, err
	}
	return withoutMetadata(raw, false)
}

func prepareNode(d Draft) (json.RawMessage, error) {
	n, err := tree.DecodeNode(d.Body)
	if err != nil {
		return nil, &service.InvalidError{Err: err}
	}
	description, isKnown := d.NodeTypes.Describe(n)
	if !isKnown {
		return nil, &realm.SettingError{Attribute: "_type", Detail: "there is no such node type"}
	}
	if len(description.Errors) > 0 {
		attribute, detail, _ := strings.Cut(description.Errors[0], ": ")
		return nil, &realm.SettingError{Attribute: attribute, Detail: detail}
	}
	body, err := tree.EncodeNode(n, description.Title)
	if err == nil {
		body, err = withoutMetadata(body, true)
	}
	if err != nil {
		return nil, err
	}
	body, dropped, err := d.NodeTypes.KeepDocumentSecrets(body, d.Stored)
	for _, secret := range dropped {
		d.Warn("removed a stored secret, " + secret + ", because " + node.DroppedSecretReason)
	}
	return body, err
}

var builtinNodes = sync.OnceValue(nodes.Builtin) //nolint:gochecknoglobals // read-only

func minimizeNode(d realm.Document, _ Bodies) json.RawMessage {
	fields := DecodeObject(d.Body)
	maps.DeleteFunc(fields, func(name string, value any) bool { return value == nil || name == "_outcomes" })
	if typ, isObject := fields["_type"].(Object); isObject {
		selectFields(typ, "_id", "version")
	}
	properties, _ := builtinNodes().Schema(readNodeType(d.Body)) // an unknown type has no defaults
	for _, p := range properties {
		value := string(EncodeValue(fields[p.Name]))
		if value == string(EncodeValue(p.Default)) || p.Default == nil && !p.Secret && slices.Contains([]string{"false", `""`, "[]", "{}"}, value) {
			delete(fields, p.Name)
		}
	}
	return EncodeValue(fields)
}

func redactNode(body []byte, types *node.Registry, reveal bool) (json.RawMessage, []string) {
	n, _ := tree.DecodeNode(body) // an invalid node has no attributes
	public, secrets := types.OmitSecrets(n)
	if reveal || len(secrets) == 0 {
		return body, nil
	}
	redacted, _ := tree.EncodeNode(public, "") // cannot fail, because the node was decoded from JSON
	return redacted, secrets
}

// NodesOf returns the IDs of a journey's nodes, including the children of its pages. readNode returns a node's body.
func NodesOf(journey realm.Document, readNode func(id string) []byte) (ids []string) {
	t, err := tree.DecodeTree(journey.ID, journey.Body)
	if err != nil {
		return nil
	}
	for id := range t.Nodes {
		ids = append(ids, string(id))
		n, _ := tree.DecodeNode(readNode(string(id))) // an invalid node has no children
		children, _ := tree.Children(n)
		for _, child := range children {
			ids = append(ids, string(child.ID))
		}
	}
	return ids
}

func prepareScript(d Draft) (json.RawMessage, error) {
	s, err := tree.DecodeScript(d.Body)
	switch {
	case err != nil:
		return nil, &service.InvalidError{Err: err}
	case !tree.IsScriptID(d.ID) && d.Stored == nil:
		return nil, service.Invalid("", "The script's id must be a UUID")
	case s.Text == "":
		return nil, &realm.SettingError{Attribute: "script"}
	case s.Name == "":
		return nil, &realm.SettingError{Attribute: "name"}
	}
	raw, err := tree.EncodeScript(s)
	if err != nil {
		return nil, err
	}
	return withoutMetadata(raw, false)
}

func minimizeScript(d realm.Document, _ Bodies) json.RawMessage {
	s, _ := tree.DecodeScript(d.Body) // an invalid script is empty
	definition := catalog.ScriptDefinition(s)
	fields := Object{
		"name": s.Name, "language": s.Language, "context": definition.Context, "evaluatorVersion": cmp.Or(definition.Evaluator, "1.0"),
		"script": base64.StdEncoding.EncodeToString([]byte(strings.ReplaceAll(s.Text, "\r\n", "\n"))),
	}
	if description, _ := DecodeObject(d.Body)["description"].(string); description != "" {
		fields["description"] = description
	}
	return EncodeValue(fields)
}

// ScriptID returns the ID of a new script that has only a name. It is the same in every realm, so files can refer to it.
func ScriptID(name string) string {
	return uuid.NewSHA1(uuid.NameSpaceURL, []byte("sojourn:script:"+name)).String()
}

// scriptDefaults returns the values that a script's entry in YAML can omit.
func scriptDefaults(name string) Object {
	return Object{"id": ScriptID(name), "name": name, "language": "JAVASCRIPT", "context": script.DecisionContext, "evaluatorVersion": "2.0"}
}

func scriptForm() Form {
	return Form{
		Section: "script", Suffix: ".script.json", Key: "scripts",
		Render: func(d realm.Document) (json.RawMessage, error) {
			s, err := tree.DecodeScript(d.Body)
			if err != nil {
				return nil, err
			}
			s.ID = d.ID
			for _, name := range []string{"createdBy", "creationDate", "lastModifiedBy", "lastModifiedDate"} {
				delete(s.Attributes, name)
			}
			return tree.ExportScript(s)
		},
		Shape: func() *Shape {
			return newShape(map[string]string{
				"id": "The UUID by which journeys, settings and clients refer to the script.", "name": "The script's name, if it differs from its key.",
				"source": "The source code.", "description": "What the script is for.", "language": "Only JAVASCRIPT runs.",
				"context": "What the script does, such as LIBRARY or OIDC_CLAIMS. The default is a journey's decision.", "evaluatorVersion": `"2.0", or "1.0" for legacy bindings.`,
			})
		},
		Shorten: func(id string, body Object) (string, Object) {
			s, _ := tree.DecodeScript(EncodeValue(body)) // it is the result of minimizeScript
			delete(body, "script")
			body["id"] = id
			body["source"] = s.Text
			defaults := scriptDefaults(s.Name)
			maps.DeleteFunc(body, func(key string, value any) bool { return value == defaults[key] })
			return s.Name, body
		},
		Expand: func(name string, entry Object) (string, Object) {
			body := scriptDefaults(name)
			maps.Copy(body, entry)
			if version, isNumber := body["evaluatorVersion"].(json.Number); isNumber {
				body["evaluatorVersion"] = version.String()
			}
			source, _ := body["source"].(string)
			id, _ := body["id"].(string)
			body["script"] = strings.Split(source, "\n")
			delete(body, "source")
			delete(body, "id")
			return id, body
		},
	}
}
