package realm

import (
	"encoding/json"
	"strings"

	"sojourn/internal/amjson"
)

// AgentType is one of AM's types of agent profile.
type AgentType struct {
	ID, Title string
	// Section is the part of a profile that holds its password and status in AM. It is empty if the profile is flat.
	Section string
}

// AgentTypes returns the types of the profiles that can be stored.
func AgentTypes() []AgentType {
	return []AgentType{
		{ID: "IdentityGatewayAgent", Title: "Identity Gateway Agents"},
		{ID: "J2EEAgent", Title: "J2EE Agents", Section: "globalJ2EEAgentConfig"},
		{ID: "WebAgent", Title: "Web Agents", Section: "globalWebAgentConfig"},
	}
}

// FindAgentType returns the element of AgentTypes with an ID.
func FindAgentType(id string) (_ AgentType, found bool) {
	for _, t := range AgentTypes() {
		if t.ID == id {
			return t, true
		}
	}
	return AgentType{}, false
}

// The attributes of a profile that have an effect.
const (
	// AgentPasswordAttribute is stored at the top level of every type, as "<Agent.Password> <Agent.Generation>".
	AgentPasswordAttribute = "userpassword"
	AgentStatusAttribute   = "status"
)

// Agent is what the server uses of an agent's profile.
type Agent struct {
	Type   AgentType
	Active bool
	// Password is empty if the profile has none.
	Password SecretHash
	// Generation is a random value that changes with the password and the status. A session is valid only as long as
	// the generation of its login.
	Generation string
}

// DecodeAgent decodes a document of KindAgent. Its error is a *SettingError.
func DecodeAgent(body []byte) (Agent, error) {
	fields, _ := amjson.Object(body) // anything but an object has no type
	typeFields, _ := amjson.Object(fields["_type"])
	typeID, _ := amjson.String(typeFields["_id"])
	agentType, found := FindAgentType(typeID)
	if !found {
		return Agent{}, &SettingError{Attribute: "type", Detail: "must be IdentityGatewayAgent, J2EEAgent or WebAgent"}
	}
	stored, _ := amjson.String(fields[AgentPasswordAttribute])
	hash, generation, _ := strings.Cut(stored, " ")
	agent := Agent{Type: agentType, Active: true, Password: SecretHash(hash), Generation: generation}
	section, _ := amjson.Object(fields[agentType.Section])
	for _, raw := range []json.RawMessage{fields[AgentStatusAttribute], section[AgentStatusAttribute]} {
		switch status, _ := amjson.String(raw); {
		case strings.EqualFold(status, "Inactive"):
			agent.Active = false
		case !amjson.IsAbsent(raw) && !strings.EqualFold(status, "Active"):
			return Agent{}, &SettingError{Attribute: AgentStatusAttribute, Detail: "must be Active or Inactive"}
		}
	}
	return agent, nil
}

// agentUsernamePrefix keeps the sessions of profiles apart from those of users, whose names have no slash.
const agentUsernamePrefix = "agent/"

// AgentUsername returns the username in the sessions of the profile with the given name.
func AgentUsername(name string) string { return agentUsernamePrefix + name }

// Agents holds those of a realm's profiles that have a password, by name.
type Agents map[string]Agent

// Admits reports whether a login or session with the given AgentUsername and Agent.Generation is still valid.
func (all Agents) Admits(username, generation string) bool {
	name, isAgent := strings.CutPrefix(username, agentUsernamePrefix)
	return isAgent && all[name].Active && all[name].Generation == generation
}
