package wire

// Value decodes any JSON value: string, bool, float64, nil, []any or
// map[string]any.
func Value(text []byte) (any, error) {
	s := scanner{data: text}
	v, err := s.readValue()
	if err != nil {
		return nil, err
	}
	return v, s.expectEOF()
}
