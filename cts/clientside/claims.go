package clientside

import (
	"bytes"
	"compress/flate"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"time"
	"unicode/utf8"
)

var (
	errNotUTF8     = errors.New("subject and realm must be UTF-8")
	errInvalidBody = errors.New("the session body must be a JSON object without leading white space")
)

// encodeClaims returns the JSON claims of a token. For a session token, the fields of content.Body
// are merged into the claims. For other purposes, the body is stored in base64url in the claim
// "state".
func encodeClaims(purpose Purpose, content Content) ([]byte, error) {
	if !utf8.ValidString(content.Subject) || !utf8.ValidString(content.Realm) {
		return nil, errNotUTF8
	}
	out := make([]byte, 0, 192+2*len(content.Subject)+2*len(content.Realm)+b64.EncodedLen(len(content.Body)))
	out = append(out, `{"jti":"`...)
	out = b64.AppendEncode(out, content.ID[:])
	out = append(out, `","sub":`...)
	out = appendJSONString(out, content.Subject)
	out = append(out, `,"iss":`...)
	out = appendJSONString(out, content.Realm)
	out = append(out, `,"iat":`...)
	out = strconv.AppendInt(out, content.Issued.Unix(), 10)
	out = append(out, `,"exp":`...)
	out = strconv.AppendInt(out, ceilUnixSeconds(content.Expires), 10)
	switch {
	case len(content.Body) == 0:
		out = append(out, '}')
	case purpose != Session:
		out = append(out, `,"state":"`...)
		out = b64.AppendEncode(out, content.Body)
		out = append(out, `"}`...)
	case string(content.Body) == "{}":
		out = append(out, '}')
	case !bytes.HasPrefix(content.Body, []byte(`{"`)) || !json.Valid(content.Body):
		return nil, errInvalidBody
	default:
		out = append(out, ',')
		out = append(out, content.Body[1:]...)
	}
	if len(out) > MaxClaimsBytes {
		return nil, ErrTooLarge
	}
	return out, nil
}

func appendJSONString(out []byte, s string) []byte {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c == '"' || c == '\\' || c > '~' {
			raw, _ := json.Marshal(s) // marshaling a string cannot fail
			return append(out, raw...)
		}
	}
	out = append(out, '"')
	out = append(out, s...)
	return append(out, '"')
}

// ceilUnixSeconds returns t in Unix seconds, rounded up.
func ceilUnixSeconds(t time.Time) int64 {
	seconds := t.Unix()
	if t.Nanosecond() > 0 {
		seconds++
	}
	return seconds
}

// parseClaims parses the JSON that encodeClaims wrote, and may modify claims. Although the claims
// are already authenticated, it rejects any other layout.
func parseClaims(purpose Purpose, claims []byte) (Content, error) {
	var content Content
	p := claimsParser{rest: claims}
	p.expect(`{"jti":"`)
	id := p.next(b64.EncodedLen(len(content.ID)))
	if n, err := b64.Decode(content.ID[:], id); err != nil || n != len(content.ID) {
		return Content{}, ErrInvalidToken
	}
	p.expect(`","sub":`)
	content.Subject = p.readString()
	p.expect(`,"iss":`)
	content.Realm = p.readString()
	p.expect(`,"iat":`)
	content.Issued = p.readTime()
	p.expect(`,"exp":`)
	content.Expires = p.readTime()
	if p.failed || len(p.rest) == 0 {
		return Content{}, ErrInvalidToken
	}
	if len(p.rest) == 1 && p.rest[0] == '}' {
		return content, nil
	}
	if purpose == Session {
		if !bytes.HasPrefix(p.rest, []byte(`,"`)) || p.rest[len(p.rest)-1] != '}' {
			return Content{}, ErrInvalidToken
		}
		p.rest[0] = '{' // reuse the buffer as the body: claims is a private copy
		content.Body = p.rest
		return content, nil
	}
	p.expect(`,"state":"`)
	state, end, ok := bytes.Cut(p.rest, []byte(`"`))
	if p.failed || !ok || string(end) != "}" {
		return Content{}, ErrInvalidToken
	}
	body := make([]byte, b64.DecodedLen(len(state)))
	n, err := b64.Decode(body, state)
	if err != nil {
		return Content{}, ErrInvalidToken
	}
	content.Body = body[:n]
	return content, nil
}

// claimsParser reads a token's JSON claims sequentially. After the first error, failed stays true
// and all reads return empty values.
type claimsParser struct {
	rest   []byte
	failed bool
}

// next consumes and returns the next n bytes. If fewer remain, it marks the parser as failed and
// returns nil.
func (p *claimsParser) next(n int) []byte {
	if p.failed || len(p.rest) < n {
		p.failed = true
		return nil
	}
	head := p.rest[:n]
	p.rest = p.rest[n:]
	return head
}

// expect consumes the string want, and marks the parser as failed if the input differs.
func (p *claimsParser) expect(want string) {
	if string(p.next(len(want))) != want {
		p.failed = true
	}
}

// readString consumes a quoted JSON string and returns its unescaped value.
func (p *claimsParser) readString() string {
	if p.failed || len(p.rest) == 0 || p.rest[0] != '"' {
		p.failed = true
		return ""
	}
	for i := 1; i < len(p.rest); i++ {
		switch p.rest[i] {
		case '\\':
			i++ // skip the escaped character, which may be a quote
		case '"':
			raw := p.next(i + 1)
			if bytes.IndexByte(raw, '\\') < 0 {
				return string(raw[1:i])
			}
			var s string
			if json.Unmarshal(raw, &s) != nil {
				p.failed = true
			}
			return s
		}
	}
	p.failed = true
	return ""
}

// readTime consumes a decimal integer and returns it as a time in Unix seconds.
func (p *claimsParser) readTime() time.Time {
	n := 0
	for n < len(p.rest) && (p.rest[n] == '-' || p.rest[n] >= '0' && p.rest[n] <= '9') {
		n++
	}
	seconds, err := strconv.ParseInt(string(p.next(n)), 10, 64)
	if err != nil {
		p.failed = true
	}
	return time.Unix(seconds, 0).UTC()
}

// compress compresses claims with DEFLATE (RFC 1951).
func compress(claims []byte) []byte {
	var out bytes.Buffer
	w, err := flate.NewWriter(&out, flate.BestCompression)
	if err != nil {
		panic(err) // NewWriter fails only for an invalid compression level
	}
	_, _ = w.Write(claims) // writes to a bytes.Buffer cannot fail
	_ = w.Close()
	return out.Bytes()
}

var errDecompressedTooLarge = errors.New("the decompressed token is too large")

// decompress inflates DEFLATE data. To stop decompression bombs, it fails if the output exceeds
// MaxClaimsBytes.
func decompress(compressed []byte) ([]byte, error) {
	r := flate.NewReader(bytes.NewReader(compressed))
	claims, err := io.ReadAll(io.LimitReader(r, MaxClaimsBytes+1))
	if err == nil && len(claims) > MaxClaimsBytes {
		err = errDecompressedTooLarge
	}
	return claims, err
}
