package journeyhistory

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// The kinds of the documents that store attachments. They are in the realm of their journey, and their ID
// is its name.
const (
	KindDraft realm.DocumentKind = "journeyDraft"
	KindTests realm.DocumentKind = "journeyTests"
)

// Attachment is the draft or the test file of a journey. It is not configuration, because no login reads it.
type Attachment struct {
	Author string    `json:"author"`
	Time   time.Time `json:"time"`
	// Content is a JSON value.
	Content []byte `json:"-"`
}

// Encode returns the body of a's document: one line of JSON, followed by the content. That way, reading an
// attachment does not scan its content.
func (a Attachment) Encode() ([]byte, error) {
	header, err := amjson.Marshal(a)
	return slices.Concat(header, []byte("\n"), a.Content), err
}

// DecodeAttachment decodes a stored attachment. Its content shares memory with d.Body.
func DecodeAttachment(d realm.Document) (a Attachment, err error) {
	header, content, _ := bytes.Cut(d.Body, []byte("\n"))
	if err := json.Unmarshal(header, &a); err != nil {
		return a, fmt.Errorf("decode the %s document of %s: %w", d.Kind, d.ID, err)
	}
	a.Content = content
	return a, nil
}
