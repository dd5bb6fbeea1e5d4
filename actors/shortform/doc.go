// Package shortform converts hand-written YAML journeys (the "short form") to the JSON export
// format of frodo, a command line tool for PingAM. In the short form, nodes have names, and each
// node lists its attributes and the next node for each outcome.
//
// [Expand] does the conversion, so other packages handle only the export format. IDs are derived
// from names, so the same file always produces the same journey. [Encode] is its inverse.
//
// [Render] and [Apply] make the short form an editable view of a journey, which may be incomplete. Apply
// changes only what differs between the edited text and the journey's own encoding, so all that the short
// form does not express is retained.
//
// expand.go converts the file and its journeys, node.go converts nodes and their connections, and
// advice.go suggests replacements for unknown node types. The files encode*.go write the short form.
// view.go renders the editable view, apply*.go apply it, merge*.go retain its comments and formatting, and
// match.go recognizes the same node in two versions of the text.
package shortform
