package callback

import "slices"

// namedInputs returns the inputs of a type of callback that has no main input, or nil for any other type.
func namedInputs(t Type) []Entry {
	switch t { //nolint:exhaustive // the other types have a main input, or none at all
	case Question:
		return []Entry{{"question", ""}, {"answer", ""}}
	case DeviceBinding:
		return []Entry{{"jws", ""}, {"deviceName", ""}, {"deviceId", ""}, {"clientError", ""}}
	case DeviceSigning:
		return []Entry{{"jws", ""}, {"clientError", ""}}
	case Provider:
		return []Entry{{"token", ""}, {"token_type", ""}}
	}
	return nil
}

// InOrder returns the answer with its values in the order of the callback's inputs, given the Entry.Name that the client sent
// with each value. Ping's iOS SDK sends only the inputs that it has set, in random order, if a callback has no main input. The
// answer stays unchanged if a name is unknown or repeated.
func (a Answer) InOrder(names [][]byte) Answer {
	inputs := namedInputs(a.Type)
	if len(inputs) == 0 || len(names) == 0 {
		return a
	}
	ordered := make([]any, len(inputs))
	found := 0
	for i, input := range inputs {
		ordered[i] = input.Value
		if sent := slices.IndexFunc(names, func(name []byte) bool { return string(name) == input.Name }); sent >= 0 {
			ordered[i] = a.Values[sent]
			found++
		}
	}
	if found < len(names) {
		return a
	}
	return Answer{Type: a.Type, Values: ordered}
}
