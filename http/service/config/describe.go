package config

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// describe returns the change history's description of the write w. If compare is true, the description
// includes the changed fields. The result changed is false if the write changes nothing, or concerns
// data that is not configuration.
func describe(w Write, nodeTypes *node.Registry, compare bool) (object changelog.Object, changed bool) {
	if !slices.Contains(changelog.Kinds(), string(w.Kind)) || bytes.Equal(w.Before, w.After) {
		return object, false
	}
	object = changelog.Object{Kind: string(w.Kind), ID: w.ID, Operation: changelog.Modified, Incomplete: !compare}
	latest := w.After
	switch {
	case w.Before == nil:
		object.Operation = changelog.Created
	case w.After == nil:
		object.Operation, latest = changelog.Deleted, w.Before
	}
	if name := readName(w.Kind, latest); name != w.ID {
		object.Name = name
	}
	if compare {
		secrets := slices.Concat(secretPaths(w.Kind, w.Before, nodeTypes), secretPaths(w.Kind, w.After, nodeTypes))
		object.Fields = changelog.Compare(readable(w.Kind, w.Before), readable(w.Kind, w.After), secrets)
	}
	return object, true
}

// readName returns a document's display name, or "" if the document has no name other than its ID.
func readName(kind realm.DocumentKind, body []byte) string {
	switch kind {
	case realm.KindNode:
		config, _ := tree.DecodeNode(body) // an invalid node has no type
		return config.Type
	case realm.KindScript, realm.KindGroup:
		fields, _ := amjson.Object(body) // an invalid document has no name
		name, _ := amjson.String(fields["name"])
		return name
	default:
		return ""
	}
}

// secretPaths returns the attributes of a document that can contain a secret, in addition to those that
// changelog.Compare recognizes by name.
func secretPaths(kind realm.DocumentKind, body []byte, nodeTypes *node.Registry) []string {
	switch kind {
	case realm.KindNode:
		config, _ := tree.DecodeNode(body) // an invalid node has no attributes
		_, secrets := nodeTypes.OmitSecrets(config)
		return secrets
	case realm.KindWebhook:
		return []string{"url", "headers", "body"}
	case realm.KindClient:
		return []string{"advancedOAuth2ClientConfig.customProperties", "signEncOAuth2ClientConfig.jwkSet"}
	default:
		return nil
	}
}

// readable converts a configuration document to the form that the change history shows. It decodes a
// script's source from base64. For a webhook it adds the field "host", because the full URL can contain
// a secret and is not shown.
func readable(kind realm.DocumentKind, body []byte) json.RawMessage {
	if kind != realm.KindScript && kind != realm.KindWebhook {
		return body
	}
	var fields map[string]any
	if json.Unmarshal(body, &fields) != nil || fields == nil {
		return body
	}
	if encoded, ok := fields["script"].(string); ok {
		if source, err := base64.StdEncoding.DecodeString(encoded); err == nil {
			fields["script"] = string(source)
		}
	}
	if target, ok := fields["url"].(string); ok {
		if u, err := url.Parse(target); err == nil {
			fields["host"] = u.Host
		}
	}
	encoded, _ := amjson.Marshal(fields) // cannot fail, because the fields were decoded from JSON
	return encoded
}
