package config

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"sojourn/internal/policy"
	"sojourn/internal/realm"
)

// The fields by which policy documents are identified, and refer to each other.
const (
	nameKey          = "name"
	uuidKey          = "uuid"
	policySetKey     = "applicationName"
	resourceTypeKey  = "resourceTypeUuid"
	resourceTypesKey = "resourceTypeUuids"
)

const maxPolicyNameBytes = 255

// MissingError refuses a document that refers to one that does not exist.
type MissingError struct{ Noun, ID string }

func (e *MissingError) Error() string {
	return fmt.Sprintf("The %s %.100q does not exist", e.Noun, e.ID)
}

// PolicyIDField returns the field that repeats the ID of a resource type, policy set or policy.
func PolicyIDField(kind realm.DocumentKind) string {
	if kind == realm.KindResourceType {
		return uuidKey
	}
	return nameKey
}

// ReadWithStock reads a resource type, policy set or policy, which may be a stock document that is not stored.
func ReadWithStock(ctx context.Context, documents Reader, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	d, err := documents.Document(ctx, kind, r, id)
	if stock := policy.Stock(kind, r); errors.Is(err, realm.ErrNoDocument) && stock.Body != nil && stock.ID == id {
		return stock, nil
	}
	return d, err
}

// preparePolicyDocument is the Prepare of resource types, policy sets and policies. It adds the defaults, and returns
// the stored body if only authors and dates differ from it.
func preparePolicyDocument(d Draft, defaults Object, validate func(realm.Document) error) (json.RawMessage, error) {
	body, err := withoutMetadata(d.Body, false)
	if err != nil {
		return nil, err
	}
	fields := DecodeObject(body)
	idField := PolicyIDField(d.Kind)
	if d.ID == "" || len(d.ID) > maxPolicyNameBytes || strings.ContainsFunc(d.ID, unicode.IsControl) {
		return nil, &realm.SettingError{Attribute: idField, Detail: "must be one line of 1 to 255 bytes"}
	}
	if id := fields[idField]; id != nil && id != d.ID {
		return nil, &realm.SettingError{Attribute: idField, Detail: fmt.Sprintf("must be %q, under which the document is stored", d.ID)}
	}
	if err := checkKnown("", fields, nil, d.Kinds.Of(d.Kind).Form.Shape().Fields, true); err != nil {
		return nil, err
	}
	fields[idField] = d.ID
	for key, value := range defaults {
		if fields[key] == nil {
			fields[key] = value
		}
	}
	stored := d.Document
	stored.Body = d.Stored
	d.Body = EncodeValue(fields)
	if err := validate(d.Document); err != nil {
		return nil, err
	}
	if d.Stored != nil && bytes.Equal(minimizePolicyDocument(d.Document, nil), minimizePolicyDocument(stored, nil)) {
		return d.Stored, nil
	}
	return d.Body, nil
}

func authorFields() []string {
	return []string{"createdBy", "creationDate", "lastModifiedBy", "lastModifiedDate"}
}

func minimizePolicyDocument(d realm.Document, _ Bodies) json.RawMessage {
	fields := DecodeObject(d.Body)
	maps.DeleteFunc(fields, func(key string, value any) bool {
		return value == nil || key == PolicyIDField(d.Kind) || strings.HasPrefix(key, "_") || slices.Contains(authorFields(), key)
	})
	return EncodeValue(fields)
}

func prepareResourceType(d Draft) (json.RawMessage, error) {
	return preparePolicyDocument(d, nil, func(d realm.Document) error {
		_, err := policy.DecodeResourceType(d.Body)
		return err
	})
}

func preparePolicySet(d Draft) (json.RawMessage, error) {
	defaults := Object{resourceTypesKey: []string{policy.StockType}, "applicationType": policy.StockSet, "entitlementCombiner": "DenyOverride"}
	return preparePolicyDocument(d, defaults, func(d realm.Document) error {
		_, err := policy.DecodeSet(d.Body)
		return err
	})
}

func preparePolicy(d Draft) (json.RawMessage, error) {
	defaults := Object{"active": false, policySetKey: policy.StockSet, resourceTypeKey: policy.StockType}
	return preparePolicyDocument(d, defaults, func(document realm.Document) error {
		p, err := policy.Decode(document, time.LoadLocation)
		if err != nil {
			return err
		}
		for _, warning := range p.Warnings() {
			d.Warn(warning)
		}
		return nil
	})
}

// require returns the body of a document that w refers to. If there is none, it refuses w and returns nil.
func (tx *Tx) require(ctx context.Context, refusals *Refusals, w Write, kind realm.DocumentKind, id string) (json.RawMessage, error) {
	d, err := ReadWithStock(ctx, tx, kind, w.Realm, id)
	if errors.Is(err, realm.ErrNoDocument) {
		refusals.add(w, &MissingError{Noun: tx.service.Kinds.Of(kind).Noun, ID: id})
		return nil, nil
	}
	return d.Body, err
}

func checkPolicySets(ctx context.Context, tx *Tx, writes []Write) (refusals Refusals, err error) {
	for _, w := range writes {
		types, _ := policy.DecodeSet(w.After) // a deleted set has none
		for _, id := range types {
			if _, err := tx.require(ctx, &refusals, w, realm.KindResourceType, id); err != nil {
				return nil, err
			}
		}
	}
	return refusals, nil
}

// checkPolicies checks each written policy against its policy set and its resource type, and reads no other policy.
func checkPolicies(ctx context.Context, tx *Tx, writes []Write) (refusals Refusals, err error) {
	for _, w := range writes {
		p, err := policy.Decode(w.documentWith(w.After), time.LoadLocation)
		if err != nil { // it is deleted, or only follows the rename of a group
			continue
		}
		set, setErr := tx.require(ctx, &refusals, w, realm.KindPolicySet, p.Set)
		body, typeErr := tx.require(ctx, &refusals, w, realm.KindResourceType, p.Type)
		if err := errors.Join(setErr, typeErr); err != nil {
			return nil, err
		}
		if set == nil || body == nil || w.Before != nil && hasSameScope(w) {
			continue
		}
		if types, _ := policy.DecodeSet(set); !slices.Contains(types, p.Type) {
			refusals.add(w, &realm.SettingError{Attribute: resourceTypeKey, Detail: "the policy set does not have this resource type"})
			continue
		}
		resourceType, _ := policy.DecodeResourceType(body) // no policy fits an invalid one
		refusals.add(w, resourceType.Check(p))
	}
	return refusals, nil
}

// hasSameScope reports whether a write leaves all that a policy's resource type limits as it is. The type may have
// changed since, which must not prevent the rename of a group.
func hasSameScope(w Write) bool {
	scope := func(body []byte) []byte {
		return EncodeValue(selectFields(DecodeObject(body), policySetKey, resourceTypeKey, "resources", "actionValues"))
	}
	return bytes.Equal(scope(w.Before), scope(w.After))
}

func resourceTypeIDKey(id string) Key { return Key{Field: "resource type ID", Value: id} }

func policySetNameKey(name string) Key { return Key{Field: "policy set name", Value: name} }

// resourceTypeKeys and policySetKeys omit the stock documents' IDs, which remain valid after a deletion.
func resourceTypeKeys(d realm.Document) []Key {
	return without([]Key{{Field: "resource type name", Value: readName(d.Body)}, resourceTypeIDKey(d.ID)}, []Key{resourceTypeIDKey(policy.StockType)})
}

func policySetKeys(d realm.Document) []Key {
	return without([]Key{policySetNameKey(d.ID)}, []Key{policySetNameKey(policy.StockSet)})
}

func policySetReferences(d realm.Document) (keys []Key) {
	types, _ := policy.DecodeSet(d.Body) // an invalid set still names its types
	for _, id := range types {
		keys = append(keys, resourceTypeIDKey(id))
	}
	return keys
}

func policyReferences(d realm.Document) []Key {
	var p policy.Policy
	_ = json.Unmarshal(d.Body, &p) // an invalid value does not affect the others
	return []Key{policySetNameKey(p.Set), resourceTypeIDKey(p.Type)}
}

// policyForm returns the form of a kind whose entries have the given keys, and may have PingAM's other ones.
func policyForm(section, key string, descriptions map[string]string) Form {
	return Form{Section: section, Suffix: "." + section + ".authz.json", Key: key, Shape: func() *Shape {
		shape := newShape(descriptions)
		shape.Fields["description"] = &Shape{Description: "A note for administrators."}
		shape.Lenient = true
		return shape
	}}
}

func resourceTypeForm() Form {
	return policyForm("resourcetype", "resourceTypes", map[string]string{
		nameKey:    "The name of the resource type, whose key is its UUID.",
		"patterns": "The patterns that the resources of its policies must fit.",
		"actions":  "The actions that its policies may allow or deny, each with a default value.",
	})
}

func policySetForm() Form {
	return policyForm("policyset", "policySets", map[string]string{
		"displayName":    "The name that administrators see.",
		resourceTypesKey: "The resource types of its policies. The default is the built-in type for URLs.",
	})
}

// authorizationPolicyForm makes a policy in YAML active by default, so that no deny is ignored by mistake.
func authorizationPolicyForm() Form {
	form := policyForm("policy", "policies", map[string]string{
		"active":             "Whether the policy applies. The default is true.",
		policySetKey:         "The policy set. The default is " + policy.StockSet + ".",
		resourceTypeKey:      "The resource type. The default is the built-in type for URLs.",
		"resources":          "The patterns of the resources to which the policy applies.",
		"actionValues":       "The actions that the policy allows (true) or denies (false).",
		"subject":            "To whom the policy applies. Without it, it applies to nobody.",
		"condition":          "When the policy applies.",
		"resourceAttributes": "The attributes that the policy adds to a decision.",
	})
	form.Expand = func(name string, entry Object) (string, Object) {
		if entry["active"] == nil {
			entry["active"] = true
		}
		return name, entry
	}
	return form
}
