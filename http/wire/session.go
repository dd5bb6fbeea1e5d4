package wire

import (
	"bytes"
	"time"
)

// Validation is the response of the sessions action "validate":
// {"valid":true,"sessionUid","uid","realm"} for a valid session, and otherwise only
// {"valid":false}.
type Validation struct {
	Valid bool `json:"valid"`
	// SessionUID is the session's audit ID. It is omitted when empty, as in version 1 of the API.
	SessionUID string `json:"sessionUid"`
	UID        string `json:"uid"`
	Realm      string `json:"realm"`
}

// Invalid is the response body of session actions when the token matches no valid session.
const Invalid = `{"valid":false}`

// AppendValidation appends v to b as the JSON response of the sessions action "validate".
func AppendValidation(b []byte, v Validation) []byte {
	if !v.Valid {
		return append(b, Invalid...)
	}
	b = append(b, `{"valid":true`...)
	if v.SessionUID != "" {
		b = append(b, `,"sessionUid":`...)
		b = AppendString(b, v.SessionUID)
	}
	b = append(b, `,"uid":`...)
	b = AppendString(b, v.UID)
	b = append(b, `,"realm":`...)
	b = AppendString(b, v.Realm)
	return append(b, '}')
}

// SessionInfo is the response of the action getSessionInfo, and an entry in a session list. Times
// are encoded in UTC with whole seconds. The zero time means "never" and is encoded as the end of
// the year 9999.
type SessionInfo struct {
	Username    string `json:"username"`
	UniversalID string `json:"universalId"`
	Realm       string `json:"realm"`
	// Handle identifies the session without revealing its token. It is sent in session lists and in
	// API versions before 4.0, and is omitted when empty.
	Handle                   string    `json:"sessionHandle"`
	LatestAccessTime         time.Time `json:"latestAccessTime"`
	MaxIdleExpirationTime    time.Time `json:"maxIdleExpirationTime"`
	MaxSessionExpirationTime time.Time `json:"maxSessionExpirationTime"`
	// Properties holds the session's properties, which appear in API version 4.0 and later. They
	// are omitted when nil.
	Properties Properties `json:"properties"`
	// Created, Address and Device record when, from which IP address and on which device the user
	// logged in. They appear in session lists, and all three are omitted if Created is zero.
	Created time.Time `json:"creationTime"`
	Address string    `json:"clientAddress"`
	Device  string    `json:"device"`
}

// AppendSessionInfo appends info to b as a JSON object.
func AppendSessionInfo(b []byte, info SessionInfo) []byte {
	b = append(b, `{"username":`...)
	b = AppendString(b, info.Username)
	b = append(b, `,"universalId":`...)
	b = AppendString(b, info.UniversalID)
	b = append(b, `,"realm":`...)
	b = AppendString(b, info.Realm)
	if info.Handle != "" {
		b = append(b, `,"sessionHandle":`...)
		b = AppendString(b, info.Handle)
	}
	b = append(b, `,"latestAccessTime":`...)
	b = appendTime(b, info.LatestAccessTime)
	b = append(b, `,"maxIdleExpirationTime":`...)
	b = appendTime(b, info.MaxIdleExpirationTime)
	b = append(b, `,"maxSessionExpirationTime":`...)
	b = appendTime(b, info.MaxSessionExpirationTime)
	if info.Properties != nil {
		b = append(b, `,"properties":`...)
		b = AppendProperties(b, info.Properties)
	}
	if !info.Created.IsZero() {
		b = append(b, `,"creationTime":`...)
		b = appendTime(b, info.Created)
		b = appendOptionalString(b, `,"clientAddress":`, info.Address)
		b = appendOptionalString(b, `,"device":`, info.Device)
	}
	return append(b, '}')
}

const neverExpiresJSON = `"9999-12-31T23:59:59Z"`

// appendTime appends t to b as a JSON string in UTC with whole seconds. The zero time means "never"
// and is written as the end of the year 9999.
func appendTime(b []byte, t time.Time) []byte {
	if t.IsZero() {
		return append(b, neverExpiresJSON...)
	}
	b = append(b, '"')
	b = t.UTC().AppendFormat(b, "2006-01-02T15:04:05Z")
	return append(b, '"')
}

// Property is the name and value of one session property.
type Property struct{ Name, Value string }

// Properties is an ordered list of session properties. Its JSON form is an object with the keys in
// that order.
type Properties []Property

// AppendProperties appends props to b as a JSON object with string values.
func AppendProperties(b []byte, props Properties) []byte {
	b = append(b, '{')
	for i, property := range props {
		if i > 0 {
			b = append(b, ',')
		}
		b = AppendString(b, property.Name)
		b = append(b, ':')
		b = AppendString(b, property.Value)
	}
	return append(b, '}')
}

// UnmarshalJSON decodes a JSON object with string values and preserves the order of its keys.
func (p *Properties) UnmarshalJSON(data []byte) error {
	*p = Properties{}
	return Members(data, func(name, value []byte) error {
		str, err := Text(value)
		*p = append(*p, Property{string(name), str})
		return err
	})
}

// Refreshed is the response of the sessions action "refresh".
type Refreshed struct {
	UID   string `json:"uid"`
	Realm string `json:"realm"`
	// IdleTime is the number of seconds since the last access, and MaxTime is the session's
	// remaining lifetime in seconds. MaxIdleTime and MaxSessionTime are the session's limits in
	// minutes.
	IdleTime       int64 `json:"idletime"`
	MaxIdleTime    int64 `json:"maxidletime"`
	MaxSessionTime int64 `json:"maxsessiontime"`
	MaxTime        int64 `json:"maxtime"`
}

// NamedToken returns the tokenId field from the JSON body of a session action, or nil if the field
// is absent. An empty body counts as an empty object. The result may alias body.
func NamedToken(body []byte) ([]byte, error) {
	if token, ok := parseTokenIDFast(body); ok {
		return token, nil
	}
	var token []byte
	err := forEachBodyMember(body, func(name, value []byte) error {
		if string(name) != tokenIDKey || string(value) == "null" {
			return nil
		}
		str, err := Text(value)
		token = []byte(str)
		return err
	})
	return token, err
}

const (
	tokenIDKey     = "tokenId"
	jsonWhitespace = " \t\r\n" // the white space characters that JSON allows
)

// parseTokenIDFast is the fast path for the two request bodies that clients normally send: {} and
// {"tokenId":"…"} without escapes. For any other non-empty body, ok is false and the caller must
// use the full parser.
func parseTokenIDFast(body []byte) (token []byte, ok bool) {
	body = bytes.Trim(body, jsonWhitespace)
	if len(body) < 2 || body[0] != '{' || body[len(body)-1] != '}' {
		return nil, len(body) == 0
	}
	inside := bytes.Trim(body[1:len(body)-1], jsonWhitespace)
	if len(inside) == 0 {
		return nil, true
	}
	rest, ok := bytes.CutPrefix(inside, []byte(`"`+tokenIDKey+`"`))
	if !ok {
		return nil, false
	}
	if rest, ok = bytes.CutPrefix(bytes.TrimLeft(rest, jsonWhitespace), []byte(`:`)); !ok {
		return nil, false
	}
	rest = bytes.TrimLeft(rest, jsonWhitespace)
	if len(rest) < 2 || rest[0] != '"' || rest[len(rest)-1] != '"' {
		return nil, false
	}
	token = rest[1 : len(rest)-1]
	for _, c := range token {
		if c < 0x20 || c >= 0x7f || c == '"' || c == '\\' {
			return nil, false
		}
	}
	return token, true
}

// forEachBodyMember calls fn for each key-value pair of the JSON object in body. Unlike Members, it
// accepts an empty body.
func forEachBodyMember(body []byte, fn func(name, value []byte) error) error {
	if isEmptyBody(body) {
		return nil
	}
	return Members(body, fn)
}

// isEmptyBody reports whether a request body is blank or the JSON literal null, which JavaScript
// clients send when they have no body.
func isEmptyBody(body []byte) bool {
	body = bytes.Trim(body, jsonWhitespace)
	return len(body) == 0 || string(body) == "null"
}

// SessionProperties parses the body of the actions updateSessionProperties and setProperty:
// {"name":"value",…} with an optional tokenId. Numbers and booleans are converted to strings, and
// null to an empty string.
func SessionProperties(body []byte) (token string, props Properties, err error) {
	err = forEachBodyMember(body, func(name, value []byte) error {
		str, _, err := parseSingleValue(string(name), value)
		if err != nil {
			return err
		}
		if string(name) == tokenIDKey {
			token = str
			return nil
		}
		props = append(props, Property{string(name), str})
		return nil
	})
	return token, props, err
}

// PropertyNames parses the body of the actions getProperty and deleteProperty:
// {"properties":["name",…]} with an optional tokenId.
func PropertyNames(body []byte) (token string, names []string, err error) {
	return parseTokenAndList(body, "properties")
}

// SessionHandles parses a request body of the form {"sessionHandles":["shandle:…",…]}. It
// returns nil if the key is absent.
func SessionHandles(body []byte) ([]string, error) {
	_, handles, err := parseTokenAndList(body, "sessionHandles")
	return handles, err
}

// parseTokenAndList returns the optional tokenId and the list of strings under key from a JSON
// request body. The list is nil if key is absent.
func parseTokenAndList(body []byte, key string) (token string, list []string, err error) {
	err = forEachBodyMember(body, func(name, value []byte) error {
		switch string(name) {
		case tokenIDKey:
			token, _, err = parseSingleValue(tokenIDKey, value)
			return err
		case key:
			list = []string{}
			return Elements(value, func(element []byte) error {
				str, err := Text(element)
				list = append(list, str)
				return err
			})
		}
		return nil
	})
	return token, list, err
}

// Member returns the string value of key in the JSON object body, or "" if the key is absent.
func Member(body []byte, key string) (str string, err error) {
	err = forEachBodyMember(body, func(name, value []byte) error {
		if string(name) == key {
			str, err = Text(value)
			return err
		}
		return nil
	})
	return str, err
}
