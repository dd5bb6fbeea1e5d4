package config

import (
	"encoding/json"
	"errors"
	"slices"

	"sojourn/actors/node"
	"sojourn/http/service"
	"sojourn/internal/realm"
)

// This file has what the kinds with NamesHosts share.

const passwordKey = "password"

// WithoutHosts returns a service that neither exports, compares nor prunes the documents of those kinds.
func (s *Service) WithoutHosts() *Service {
	limited := *s
	limited.Kinds = slices.DeleteFunc(slices.Clone(s.Kinds), func(k Kind) bool { return k.NamesHosts })
	return &limited
}

// checkSharedByAllRealms refuses any document but the top-level realm's.
func (d Draft) checkSharedByAllRealms() error {
	if d.Realm == realm.Root && d.ID == realm.DocumentDefault {
		return nil
	}
	return service.Invalid("", "All realms share one %s, which has the name %q in the top-level realm", d.Kinds.Of(d.Kind).Noun, realm.DocumentDefault)
}

// decodeStrictly returns the draft and the stored document, which is zero if there is none. It refuses a key that the
// kind's form lacks.
func decodeStrictly[T any](d Draft) (draft, stored T, err error) {
	body, err := withoutMetadata(d.Body, false)
	if err == nil {
		err = checkKnown("", DecodeObject(body), nil, d.Kinds.Of(d.Kind).Form.Shape().Fields, false)
	}
	if err == nil {
		err = json.Unmarshal(body, &draft)
	}
	if wrongType, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		err = &realm.SettingError{Attribute: wrongType.Field, Detail: "cannot be a " + wrongType.Value}
	}
	_ = json.Unmarshal(d.Stored, &stored)
	return draft, stored, err
}

// choosePassword returns the password to store. It retains an omitted one only for the same recipient, so that nobody
// can learn it by naming another host. recipient lists the keys that identify that, for the error.
func choosePassword(sent, stored string, isSameRecipient bool, recipient string) (string, error) {
	switch {
	case sent != "" || stored == "":
		return sent, nil
	case !isSameRecipient:
		return "", &realm.SettingError{Attribute: passwordKey, Detail: "is required again, because " + recipient + " has changed"}
	}
	return stored, nil
}

// redactPassword never reveals the password.
func redactPassword(body []byte, _ *node.Registry, _ bool) (_ json.RawMessage, secrets []string) {
	fields := DecodeObject(body)
	if fields[passwordKey] != nil {
		secrets = []string{passwordKey}
	}
	delete(fields, passwordKey)
	return EncodeValue(fields), secrets
}
