package policy

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/urlmatch"
)

// The IDs of the resource type and the policy set that every realm has.
const (
	StockType = "76656a38-5f8e-401b-83aa-4ccb74ce88d2"
	StockSet  = "iPlanetAMWebAgentService"
)

// Stock returns the document of a kind that a realm has unless it stores one with the same ID. The body is nil for
// other kinds than resource types and policy sets.
func Stock(kind realm.DocumentKind, r realm.Name) realm.Document {
	d := realm.Document{Kind: kind, Realm: r, Rev: "0"}
	switch kind { //nolint:exhaustive // only these have one
	case realm.KindResourceType:
		d.ID = StockType
		d.Body = json.RawMessage(`{"uuid":"` + StockType + `","name":"URL","description":"The built-in resource type for URLs.",
			"patterns":["*://*:*/*","*://*:*/*?*"],"actions":{"DELETE":true,"GET":true,"HEAD":true,"OPTIONS":true,"PATCH":true,"POST":true,"PUT":true}}`)
	case realm.KindPolicySet:
		d.ID = StockSet
		d.Body = json.RawMessage(`{"name":"` + StockSet + `","displayName":"Default Policy Set","description":"The built-in policy set.",
			"applicationType":"` + StockSet + `","entitlementCombiner":"DenyOverride","resourceTypeUuids":["` + StockType + `"],"editable":true,"attributeNames":[],
			"subjects":["AND","AuthenticatedUsers","Identity","JwtClaim","NONE","NOT","OR"],
			"conditions":["AND","AuthLevel","AuthenticateToRealm","AuthenticateToService","IPv4","IPv6","LEAuthLevel","NOT","OAuth2Scope","OR","Session","SessionProperty","SimpleTime","Transaction"]}`)
	}
	return d
}

// invalid returns the error for one field of a document.
func invalid(field, format string, args ...any) error {
	return &realm.SettingError{Attribute: field, Detail: fmt.Sprintf(format, args...)}
}

// unmarshal decodes a document, and names the field that has the wrong type.
func unmarshal(body []byte, into any) error {
	err := json.Unmarshal(body, into)
	if wrongType, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return invalid(wrongType.Field, "cannot be a %s", wrongType.Value)
	} else if err != nil {
		return invalid("name", "the document is not a JSON object")
	}
	return nil
}

func parsePatterns(field string, texts []string) ([]urlmatch.Pattern, error) {
	if len(texts) == 0 {
		return nil, invalid(field, "needs at least one pattern")
	}
	patterns := make([]urlmatch.Pattern, len(texts))
	for i, text := range texts {
		var err error
		if patterns[i], err = urlmatch.ParsePattern(text); err != nil {
			return nil, invalid(field, "%v", err)
		}
	}
	return patterns, nil
}

// ResourceType limits the resources and actions of its policies.
type ResourceType struct {
	Name     string          `json:"name"`
	Patterns []string        `json:"patterns"`
	Actions  map[string]bool `json:"actions"`

	patterns []urlmatch.Pattern
}

// DecodeResourceType decodes and validates a document. Its error is a *realm.SettingError.
func DecodeResourceType(body []byte) (t ResourceType, err error) {
	if err := unmarshal(body, &t); err != nil {
		return t, err
	}
	if t.Name == "" {
		return t, invalid("name", "is required")
	}
	t.patterns, err = parsePatterns("patterns", t.Patterns)
	return t, err
}

// Check returns a *realm.SettingError if a policy has a resource or an action that does not fit the type.
func (t ResourceType) Check(p *Policy) error {
	for i, pattern := range p.patterns {
		if !slices.ContainsFunc(t.patterns, func(own urlmatch.Pattern) bool { return own.Covers(pattern) }) {
			return invalid("resources", "%.200q fits no pattern of the resource type %.100s: %s", p.Resources[i], t.Name, strings.Join(t.Patterns, ", "))
		}
	}
	for _, action := range slices.Sorted(maps.Keys(p.Actions)) {
		if _, exists := t.Actions[action]; !exists {
			return invalid("actionValues", "the resource type %.100s has no action %.100q", t.Name, action)
		}
	}
	return nil
}

// DecodeSet validates the document of a policy set, and returns the IDs of its resource types. Its error is a
// *realm.SettingError.
func DecodeSet(body []byte) (resourceTypes []string, err error) {
	var set struct {
		Types      []string `json:"resourceTypeUuids"`
		Combiner   string   `json:"entitlementCombiner"`
		Comparator string   `json:"resourceComparator"`
	}
	switch err := unmarshal(body, &set); {
	case err != nil:
		return set.Types, err
	case set.Combiner != "" && !strings.HasSuffix("."+set.Combiner, ".DenyOverride"):
		return set.Types, invalid("entitlementCombiner", "only DenyOverride is supported")
	case set.Comparator != "" && !strings.HasSuffix(set.Comparator, ".URLResourceName"):
		return set.Types, invalid("resourceComparator", "custom comparators are not supported")
	}
	return set.Types, nil
}
