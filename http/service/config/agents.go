package config

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/shellword"
	"sojourn/internal/users/identity"
)

// agentSecretName matches the names of a profile's secrets, such as replayPasswordKey.
var agentSecretName = regexp.MustCompile(`(?i)(password|passwd|pwd|secret|key|-encrypted)$`)

// prepareAgent stores a profile with plain values. Of its secrets, only a hash of the password is stored.
func prepareAgent(d Draft) (json.RawMessage, error) {
	if err := identity.CheckName(d.ID); err != nil {
		return nil, &realm.SettingError{Attribute: "_id", Detail: err.Error()}
	}
	if err := amjson.Check(d.Body, realm.MaxDocumentBytes); err != nil {
		return nil, &realm.SettingError{Attribute: "_id", Detail: err.Error()}
	}
	fields := DecodeObject(d.Body)
	maps.DeleteFunc(fields, func(name string, _ any) bool { return strings.HasPrefix(name, "_") && name != "_type" })
	unwrapInherited(fields)
	if err := checkKnown("", fields, DecodeObject(d.Stored), agentShape().Fields, true); err != nil {
		return nil, err
	}
	agent, err := realm.DecodeAgent(EncodeValue(fields))
	if err != nil {
		return nil, err
	}
	fields["_type"] = Object{"_id": agent.Type.ID, "name": agent.Type.Title, "collection": true}
	password := takeAgentPassword(fields, agent.Type)
	for _, name := range dropAgentSecrets(fields) {
		d.Warn(fmt.Sprintf("its secret %.100q is not stored, because only PingAM's own agents use it", name))
	}
	stored, err := hashAgentPassword(d, password, agent.Active)
	if stored == "" {
		d.Warn(fmt.Sprintf("it has no password, so it cannot log in: run sojourn agents passwd %s --realm %s --password-stdin", shellword.Quote(d.ID), shellword.Quote(string(d.Realm))))
	} else {
		fields[realm.AgentPasswordAttribute] = stored
	}
	return EncodeValue(fields), err
}

// unwrapInherited replaces each of PingAM's wrappers {"inherited":false,"value":X} with X.
func unwrapInherited(fields Object) {
	for name, value := range fields {
		if inner, isObject := value.(Object); isObject && inner["inherited"] != nil {
			fields[name] = inner["value"]
		} else if isObject {
			unwrapInherited(inner)
		}
	}
}

// takeAgentPassword removes the password from a profile, and returns it. The top level wins over the type's section.
func takeAgentPassword(fields Object, t realm.AgentType) (password any) {
	section, _ := fields[t.Section].(Object)
	for _, holder := range []Object{section, fields} {
		if value := holder[realm.AgentPasswordAttribute]; value != nil {
			password = value
		}
		delete(holder, realm.AgentPasswordAttribute)
		delete(holder, realm.AgentPasswordAttribute+"-encrypted")
	}
	return password
}

// dropAgentSecrets removes the secrets from a profile, including custom properties such as "name=value", and returns their names.
func dropAgentSecrets(fields Object) (dropped []string) {
	isSecret := func(name, value string) bool {
		if value == "" || !agentSecretName.MatchString(name) {
			return false
		}
		dropped = append(dropped, name)
		return true
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		switch value := fields[name].(type) {
		case Object:
			dropped = append(dropped, dropAgentSecrets(value)...)
		case string:
			if isSecret(name, value) {
				delete(fields, name)
			}
		case []any:
			if name == "customProperties" {
				fields[name] = slices.DeleteFunc(value, func(item any) bool {
					property, text, _ := strings.Cut(fmt.Sprint(item), "=")
					return isSecret(strings.TrimSpace(property), text)
				})
			}
		}
	}
	return dropped
}

// hashAgentPassword returns what to store as realm.AgentPasswordAttribute, which is empty if the profile has no password. An
// absent or empty password retains the stored one.
func hashAgentPassword(d Draft, value any, active bool) (string, error) {
	resolved := DecodeObject(node.ResolveDocument(EncodeValue(Object{passwordKey: value}), d.LookupPlaceholder))[passwordKey]
	password, isText := resolved.(string)
	if !isText && resolved != nil {
		return "", &realm.SettingError{Attribute: realm.AgentPasswordAttribute, Detail: "must be a string"}
	}
	stored, _ := realm.DecodeAgent(d.Stored) // a new profile has no password
	hash := stored.Password
	if password != "" && !hash.Verify(password) {
		err := realm.CheckClientSecret(password)
		if err == nil {
			var salt [16]byte
			_, _ = rand.Read(salt[:]) // crypto/rand.Read never fails
			hash, err = realm.HashClientSecret(password, salt)
		}
		if err != nil {
			return "", &realm.SettingError{Attribute: realm.AgentPasswordAttribute, Detail: err.Error()}
		}
	}
	switch {
	case hash == "":
		return "", nil
	case hash != stored.Password || active != stored.Active:
		return formatAgentPassword(hash, rand.Text()), nil
	}
	return formatAgentPassword(hash, stored.Generation), nil
}

func formatAgentPassword(hash realm.SecretHash, generation string) string {
	return string(hash) + " " + generation
}

// withNewGeneration returns a profile from a backup such that the sessions which have ended since stay invalid.
func withNewGeneration(body json.RawMessage) json.RawMessage {
	agent, _ := realm.DecodeAgent(body) // an invalid profile has no password
	if agent.Password == "" {
		return body
	}
	fields := DecodeObject(body)
	fields[realm.AgentPasswordAttribute] = formatAgentPassword(agent.Password, rand.Text())
	return EncodeValue(fields)
}

// redactAgent never reveals the password's hash.
func redactAgent(body []byte, _ *node.Registry, _ bool) (_ json.RawMessage, secrets []string) {
	fields := DecodeObject(body)
	if fields[realm.AgentPasswordAttribute] != nil {
		secrets = []string{realm.AgentPasswordAttribute}
	}
	delete(fields, realm.AgentPasswordAttribute)
	return EncodeValue(fields), secrets
}

func agentsEqualExceptPassword(a, b json.RawMessage) bool {
	a, _ = redactAgent(a, nil, false)
	b, _ = redactAgent(b, nil, false)
	return bytes.Equal(a, b)
}

func agentShape() *Shape {
	shape := newShape(map[string]string{
		"type":                       "The type of profile in PingAM's API. It has no other effect.",
		realm.AgentPasswordAttribute: "The agent's password. Omit it to retain the stored one.",
		realm.AgentStatusAttribute:   "An inactive agent has no access.",
	})
	shape.Lenient = true
	shape.Fields[realm.AgentStatusAttribute].Choices = []string{"Active", "Inactive"}
	for _, t := range realm.AgentTypes() {
		shape.Fields["type"].Choices = append(shape.Fields["type"].Choices, t.ID)
	}
	return shape
}

func agentForm() Form {
	return Form{Section: "agent", Suffix: ".agent.json", Key: "agents", Shape: agentShape, Shorten: shortenType, Expand: expandType}
}
