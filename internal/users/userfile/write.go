package userfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"

	"sojourn/internal/users/identity"
)

// nativeUser is a user in Sojourn's own JSON file format.
type nativeUser struct {
	Name       string              `json:"name"`
	Attributes map[string][]string `json:"attributes,omitempty"`
	Hash       identity.Hash       `json:"hash,omitempty"`
	Status     identity.Status     `json:"status"`
	Admin      bool                `json:"admin,omitempty"`
}

// Write writes a user as one line of JSON in Sojourn's own format, which a Reader can import.
func Write(w io.Writer, user identity.Identity) error {
	var line bytes.Buffer
	e := json.NewEncoder(&line)
	e.SetEscapeHTML(false)
	if err := e.Encode(nativeUser{user.Name, user.Attributes, user.Hash, cmp.Or(user.Status, identity.Active), user.IsAdmin()}); err != nil {
		return fmt.Errorf("write user %s: %w", user.Name, err)
	}
	_, err := w.Write(line.Bytes())
	return err
}
