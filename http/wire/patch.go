package wire

// PatchOperation changes one field of a resource. PingAM's clients send the keys "operation" and
// "field", and JSON Patch (RFC 6902) clients send "op" and "path".
type PatchOperation struct {
	// Operation is "add", "replace" or "remove". Field is a JSON pointer, whose leading slash is
	// optional.
	Operation string `json:"operation"`
	Field     string `json:"field"`
	// Values is the operation's value as a list of strings, the form that user attributes have.
	// OneText is true if the request had a single value instead of a list.
	Values  []string `json:"value,omitempty"`
	OneText bool     `json:"-"`
}

// DecodePatch parses a JSON list of patch operations. It returns an *AttributeError for a value
// that a user attribute cannot hold, such as an object.
func DecodePatch(data []byte) ([]PatchOperation, error) {
	var ops []PatchOperation
	err := Elements(data, func(element []byte) error {
		var p PatchOperation
		var value []byte
		err := Members(element, func(name, member []byte) (err error) {
			switch string(name) {
			case "operation", "op":
				p.Operation, err = Text(member)
			case "field", "path":
				p.Field, err = Text(member)
			case "value":
				value = member
			}
			return err
		})
		if err != nil {
			return err
		}
		if value != nil {
			p.OneText = value[0] != '[' && string(value) != "null"
			p.Values, err = parseValues(p.Field, value)
		}
		ops = append(ops, p)
		return err
	})
	return ops, err
}
