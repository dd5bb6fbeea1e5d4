package journeyhistory

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// version is a retained version of a journey. Its document is one line with these fields as JSON, followed
// by the content, so that only the content of the requested versions is decoded.
type version struct {
	changelog.JourneyVersion

	Format  int    `json:"format"`
	Journey string `json:"journey"`
	// Digest is equal for versions that differ only in secrets and in the positions of nodes.
	Digest string `json:"digest"`
	// Secrets names the omitted secrets of each node.
	Secrets map[tree.NodeID][]string `json:"secrets,omitempty"`
	// Parts holds the IDs of the nodes and scripts that separate requests have changed in this version. It
	// is empty if the version is complete.
	Parts []string `json:"parts,omitempty"`

	content  []byte // the journey in the export format, without secrets
	storedAt uint64 // the document's revision, which is a time; zero if the version is not stored
}

const versionFormat = 1

// newVersion returns the version that retains j, without a number or an author.
func newVersion(j tree.Journey, types *node.Registry) (version, error) {
	v, content := describeVersion(j, types)
	err := v.setContent(content, types)
	return v, err
}

// describeVersion is like newVersion, but leaves it to the caller to encode the content, which is expensive.
func describeVersion(j tree.Journey, types *node.Registry) (v version, content tree.Journey) {
	v = version{Format: versionFormat, Journey: j.Tree.Name, Secrets: map[tree.NodeID][]string{}}
	j.Nodes, j.Scripts = maps.Clone(j.Nodes), maps.Clone(j.Scripts)
	for id, config := range j.Nodes {
		var omitted []string
		if j.Nodes[id], omitted = types.OmitSecrets(config); len(omitted) > 0 {
			v.Secrets[id] = omitted
		}
	}
	for id, s := range j.Scripts {
		j.Scripts[id] = omitAuthors(s)
	}
	v.Digest = computeDigest(j)
	return v, j
}

func (v *version) setContent(j tree.Journey, types *node.Registry) (err error) {
	if v.content, err = tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, types); len(v.content) > maxVersionBytes {
		v.content, v.TooLarge = nil, true
	}
	return err
}

// omitAuthors returns s without the attributes that change whenever a client saves it.
func omitAuthors(s tree.Script) tree.Script {
	s.Attributes = maps.Clone(s.Attributes)
	for _, name := range []string{"createdBy", "creationDate", "lastModifiedBy", "lastModifiedDate"} {
		delete(s.Attributes, name)
	}
	return s
}

func computeDigest(j tree.Journey) string {
	set := tree.Set{Trees: map[string]*tree.Tree{j.Tree.Name: j.Tree}, Nodes: j.Nodes}
	hash := sha256.New()
	fmt.Fprintf(hash, "%s %q %q", set.Version(j.Tree.Name), j.Tree.Description, j.Tree.Extra["uiConfig"])
	for _, id := range slices.Sorted(maps.Keys(j.Scripts)) {
		fmt.Fprintf(hash, " %q %q", id, encodeScript(j.Scripts[id]))
	}
	return hex.EncodeToString(hash.Sum(nil)[:16])
}

// encodeScript returns a script as JSON, with its source as plain text and without its authors.
func encodeScript(s tree.Script) []byte {
	fields := map[string]any{"name": s.Name, "language": s.Language, "script": s.Text}
	for name, value := range omitAuthors(s).Attributes {
		fields[name] = value
	}
	encoded, _ := amjson.Marshal(fields) // cannot fail, because the attributes were decoded from JSON
	return encoded
}

func versionID(journey string, number int) string { return journey + "/" + strconv.Itoa(number) }

// document returns the document that stores v in the realm r.
func (v version) document(r realm.Name) realm.Document {
	header, _ := json.Marshal(v) // cannot fail for these field types
	return realm.Document{Kind: Kind, Realm: r, ID: versionID(v.Journey, v.Number), Body: slices.Concat(header, []byte("\n"), v.content)}
}

// decodeVersion is the inverse of version.document. It returns false for the guard, and for the format of a
// later release.
func decodeVersion(d realm.Document) (v version, ok bool) {
	header, content, _ := bytes.Cut(d.Body, []byte("\n"))
	if json.Unmarshal(header, &v) != nil || v.Format != versionFormat {
		return v, false
	}
	v.content = content
	v.storedAt, _ = strconv.ParseUint(d.Rev, 10, 64) // revisions are decimal numbers
	return v, true
}

// decodeJourney returns the content of v.
func (v version) decodeJourney() (tree.Journey, error) {
	if v.TooLarge {
		return tree.Journey{}, &VersionError{v.Number, "was too large to retain: choose another version"}
	}
	j, err := tree.DecodeJourney(v.content)
	if err != nil {
		return tree.Journey{}, &VersionError{v.Number, fmt.Sprintf("cannot be read (%v): choose another version", err)}
	}
	return j, nil
}

// VersionError reports that the content of a version is not available.
type VersionError struct {
	Number int
	Reason string
}

func (e *VersionError) Error() string { return fmt.Sprintf("version %d %s", e.Number, e.Reason) }
