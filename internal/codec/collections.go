package codec

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
)

// SerializeList encodes or decodes a slice of any type, in the same format as Serialize. It calls
// serialize for each item.
func SerializeList[T any](c *Codec, items *[]T, serialize func(*Codec, *T)) {
	if n, present := c.serializeLength(len(*items), *items != nil); present {
		SerializeItems(c, items, n, serialize)
	}
}

// SerializeItems encodes or decodes n items without a length prefix. The caller must have
// serialized n already.
func SerializeItems[T any](c *Codec, items *[]T, n int, serialize func(*Codec, *T)) {
	if !c.encoding {
		*items = make([]T, 0, min(n, maxPreallocItems))
	}
	for i := 0; i < n && c.err == nil; i++ {
		if !c.encoding {
			*items = append(*items, *new(T))
		}
		serialize(c, &(*items)[i])
	}
}

// SerializeOptional encodes or decodes a pointer that may be nil, as a presence flag followed by
// the value.
func SerializeOptional[T any](c *Codec, v **T, serialize func(*Codec, *T)) {
	present := *v != nil
	if c.Serialize(&present); present {
		serialize(c, AllocIfNil(v))
	}
}

// AllocIfNil returns the pointer *v, after setting it to a new zero value if it is nil. This gives
// a decoder a value to decode into.
func AllocIfNil[T any](v **T) *T {
	if *v == nil {
		*v = new(T)
	}
	return *v
}

// serializeSlice encodes or decodes a slice whose item type Serialize supports.
func serializeSlice[T any](c *Codec, items *[]T) {
	n, present := c.serializeLength(len(*items), *items != nil)
	if present && !c.encoding {
		*items = make([]T, 0, min(n, maxPreallocItems))
	}
	for i := 0; i < n && c.err == nil; i++ {
		if !c.encoding {
			*items = append(*items, *new(T))
		}
		c.Serialize(&(*items)[i])
	}
}

// serializeMap encodes or decodes a map with string keys. The encoder sorts the keys.
func serializeMap[V any](c *Codec, m *map[string]V) {
	n, present := c.serializeLength(len(*m), *m != nil)
	if !present {
		return
	}
	var value, zero V // reused for all entries, to allocate only once
	if c.encoding {
		if n == 0 {
			return
		}
		for _, key := range slices.Sorted(maps.Keys(*m)) {
			c.serializeString(&key)
			value = (*m)[key]
			c.Serialize(&value)
		}
		return
	}
	*m = make(map[string]V, min(n, maxPreallocItems))
	for i := 0; i < n && c.err == nil; i++ {
		var key string
		c.serializeString(&key)
		value = zero
		c.Serialize(&value)
		(*m)[key] = value
	}
}

// ErrDepth is returned when a JSON value to encode is nested deeper than maxDepth. Values from
// clients never are.
var ErrDepth = errors.New("a value is nested too deeply")

const maxDepth = 1000

// Type tags. One tag byte precedes each encoded JSON value.
const (
	valueNil = iota
	valueFalse
	valueTrue
	valueString
	valueFloat
	valueInt
	valueList
	valueStrings
	valueMap
	valueJSON
)

// serializeAny encodes or decodes a JSON value as a type tag followed by its content.
func (c *Codec) serializeAny(v *any) {
	if c.depth++; c.depth > maxDepth {
		if c.encoding {
			c.Abort(ErrDepth)
		}
		c.Fail("invalid value")
		return
	}
	defer func() { c.depth-- }()
	kind := kindOf(*v)
	switch c.Serialize(&kind); kind {
	case valueNil:
	case valueFalse, valueTrue:
		if !c.encoding {
			*v = kind == valueTrue
		}
	case valueString:
		value, _ := (*v).(string) // strings are the common case, so avoid the allocation in serializeAs
		if c.serializeString(&value); !c.encoding {
			*v = value
		}
	case valueFloat:
		serializeAs[float64](c, v)
	case valueInt:
		serializeAs[int](c, v)
	case valueList:
		serializeAs[[]any](c, v)
	case valueStrings:
		serializeAs[[]string](c, v)
	case valueMap:
		serializeAs[map[string]any](c, v)
	case valueJSON:
		c.serializeJSON(v)
	default:
		c.Fail("invalid value")
	}
}

// kindOf returns the type tag for the JSON value v.
func kindOf(v any) byte {
	switch v := v.(type) {
	case nil:
		return valueNil
	case bool:
		if v {
			return valueTrue
		}
		return valueFalse
	case string:
		return valueString
	case float64:
		return valueFloat
	case int:
		return valueInt
	case []any:
		return valueList
	case []string:
		return valueStrings
	case map[string]any:
		return valueMap
	}
	return valueJSON
}

// serializeAs encodes or decodes an interface value whose dynamic type is T.
func serializeAs[T any](c *Codec, v *any) {
	value, _ := (*v).(T)
	if c.Serialize(&value); !c.encoding {
		*v = value
	}
}

// serializeJSON encodes or decodes a value as length-prefixed JSON. It is the fallback for Go types
// that have no type tag.
func (c *Codec) serializeJSON(v *any) {
	var body []byte
	if c.encoding {
		var err error
		if body, err = json.Marshal(*v); err != nil {
			c.Abort(err)
			return
		}
	}
	if c.Serialize(&body); c.encoding {
		return
	}
	var value any
	if json.Unmarshal(body, &value) != nil {
		c.Fail("invalid value")
	}
	*v = value
}
