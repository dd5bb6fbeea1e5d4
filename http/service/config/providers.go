package config

import (
	"encoding/json"
	"maps"

	"sojourn/actors/node"
	"sojourn/internal/realm"
)

func prepareProvider(d Draft) (json.RawMessage, error) {
	if err := checkKnown("", DecodeObject(d.Body), DecodeObject(d.Stored), providerShape().Fields, true); err != nil {
		return nil, err
	}
	body, err := realm.PrepareProviderForStorage(d.ID, d.Body, d.Stored)
	if err == nil && DecodeObject(body)[realm.ProviderSecretAttribute] == nil {
		d.Warn("it has no client secret")
	}
	return body, err
}

func minimizeProvider(d realm.Document, _ Bodies) json.RawMessage {
	fields := selectFields(DecodeObject(d.Body), realm.ProviderAttributes()...)
	maps.DeleteFunc(fields, func(_ string, value any) bool { return value == "" })
	if typ, isObject := fields["_type"].(Object); isObject {
		selectFields(typ, "_id")
	}
	return EncodeValue(fields)
}

// redactProvider never reveals the client secret, like the rest of the API.
func redactProvider(body []byte, _ *node.Registry, _ bool) (_ json.RawMessage, secrets []string) {
	public, _ := realm.RedactProvider(body) // an invalid document has no fields
	fields := DecodeObject(public)
	if fields[realm.ProviderSecretAttribute] == nil && DecodeObject(body)[realm.ProviderSecretAttribute] != nil {
		secrets = []string{realm.ProviderSecretAttribute}
	}
	return EncodeValue(fields), secrets
}

func providerShape() *Shape {
	shape := newShape(nil)
	for _, name := range realm.ProviderAttributes() {
		shape.Fields[name] = &Shape{}
	}
	delete(shape.Fields, "_type")
	shape.Fields["type"] = &Shape{Description: "The kind of identity provider, which supplies the defaults.", Choices: []string{
		realm.TypeOIDC, realm.TypeOAuth2, realm.TypeApple, realm.TypeFacebook, realm.TypeGitHub, realm.TypeGoogle, realm.TypeMicrosoft,
	}}
	return shape
}

func providerForm() Form {
	return Form{Section: "idp", Suffix: ".idp.json", Key: "identityProviders", Shape: providerShape, Shorten: shortenType, Expand: expandType}
}

// shortenType replaces the object _type with the key type, and expandType is its inverse.
func shortenType(id string, body Object) (string, Object) {
	typ, _ := body["_type"].(Object)
	body["type"] = typ["_id"]
	delete(body, "_type")
	return id, body
}

func expandType(id string, entry Object) (string, Object) {
	entry["_type"] = Object{"_id": entry["type"], "name": entry["type"], "collection": true}
	delete(entry, "type")
	return id, entry
}
