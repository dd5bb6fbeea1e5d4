package builtin

import (
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/tree"
)

// versions has one line for each version of a built-in journey or email template that was ever
// shipped: the kind, the name and the fingerprint. Fingerprints are recorded instead of computed
// from old files, because the expansion of a file depends on the node types of the release.
//
//go:embed versions.txt
var versions string

// Kind says whether an Item is a journey or an email template.
type Kind string

// The kinds of items.
const (
	KindJourney       Kind = "journey"
	KindEmailTemplate Kind = "emailTemplate"
)

// formatVersion returns the line of versions.txt for one version of an item.
func formatVersion(kind Kind, name, fingerprint string) string {
	return fmt.Sprintf("%s %s %s\n", kind, name, fingerprint)
}

// wasShipped reports whether some release had this version of an item.
func (c Catalog) wasShipped(kind Kind, name, fingerprint string) bool {
	return strings.Contains(c.versions, "\n"+formatVersion(kind, name, fingerprint))
}

// fingerprintJourney returns a hash of a journey with its nodes and scripts, to recognize unedited
// built-in journeys. It ignores the positions of nodes in an editor, and email templates, which are
// hashed separately. Changing what is hashed invalidates the hashes of shipped versions in
// versions.txt.
func fingerprintJourney(j tree.Journey) string {
	definition := decodeObject(must(j.Tree.Encode()), "staticNodes")
	vertices, _ := definition["nodes"].(map[string]any)
	for _, vertex := range vertices {
		removeJSONFields(vertex, "x", "y")
	}
	return hashJSON([]any{definition, fingerprintParts(j)})
}

// fingerprintParts returns a separate hash of each node and script of a journey, keyed by the
// node's or script's ID.
func fingerprintParts(j tree.Journey) map[string]string {
	parts := map[string]string{}
	for id, node := range j.Nodes {
		attributes := decodeObject(must(json.Marshal(node.Attributes)))
		children, _ := attributes["nodes"].([]any)
		for _, child := range children {
			removeJSONFields(child, "displayName") // displayName is the node type's title, which a release may reword
		}
		parts[string(id)] = hashJSON([]any{node.Type, attributes})
	}
	for id, script := range j.Scripts {
		parts[id] = hashJSON(decodeObject(must(tree.EncodeScript(script)), "_rev", "createdBy", "creationDate", "lastModifiedBy", "lastModifiedDate"))
	}
	return parts
}

// fingerprintTemplate hashes an email template without the JSON fields that the API adds.
func fingerprintTemplate(template json.RawMessage) string {
	return hashJSON(decodeObject(template, "_id", "_rev", "_type"))
}

// decodeObject decodes a JSON object, and removes its null fields and the fields listed in without.
func decodeObject(raw []byte, without ...string) map[string]any {
	object := map[string]any{}
	if json.Unmarshal(raw, &object) != nil { // fails for a number out of range, for example, which no built-in item contains
		return map[string]any{"undecodable": string(raw)}
	}
	maps.DeleteFunc(object, func(name string, value any) bool { return value == nil || slices.Contains(without, name) })
	return object
}

func removeJSONFields(value any, names ...string) {
	object, _ := value.(map[string]any)
	for _, name := range names {
		delete(object, name)
	}
}

// hashJSON returns the first 16 bytes, in hex, of the SHA-256 hash of value's JSON encoding, in
// which map keys are sorted.
func hashJSON(value any) string {
	sum := sha256.Sum256(must(json.Marshal(value)))
	return fmt.Sprintf("%x", sum[:16])
}

// must returns encoded, and panics if err is not nil. It is used to encode values that were decoded
// from JSON, which cannot fail.
func must(encoded []byte, err error) []byte {
	if err != nil {
		panic(err)
	}
	return encoded
}
