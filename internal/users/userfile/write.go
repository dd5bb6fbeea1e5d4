package userfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"

	"sojourn/internal/users/identity"
)

// own is a user in our own form.
type own struct {
	Name       string              `json:"name"`
	Attributes map[string][]string `json:"attributes,omitempty"`
	Hash       identity.Hash       `json:"hash,omitempty"`
	Status     identity.Status     `json:"status"`
	Admin      bool                `json:"admin,omitempty"`
}

// Write writes a user as a line of our own form: Read takes all of it.
func Write(to io.Writer, i identity.Identity) error {
	var line bytes.Buffer
	e := json.NewEncoder(&line)
	e.SetEscapeHTML(false)
	if err := e.Encode(own{i.Name, i.Attributes, i.Hash, cmp.Or(i.Status, identity.Active), i.Administers()}); err != nil {
		return fmt.Errorf("write user %s: %w", i.Name, err)
	}
	_, err := to.Write(line.Bytes())
	return err
}
