package config

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"time"

	"github.com/google/uuid"

	"sojourn/actors/node"
	"sojourn/internal/amjson"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func prepareNode(d Draft) (json.RawMessage, error) {
	body, dropped, err := d.NodeTypes.KeepDocumentSecrets(d.Body, d.Stored)
	if len(dropped) > 0 {
		d.Log.Warn("removed a stored secret from a node: set it again if the node needs it",
			"reason", node.DroppedSecretReason, "node", d.ID, "attributes", dropped)
	}
	return body, err
}

func prepareEmailTemplate(d Draft) (json.RawMessage, error) {
	if err := mail.CheckTemplateName(d.ID); err != nil {
		return nil, err
	}
	if _, err := mail.DecodeTemplate(d.Body); err != nil {
		return nil, err
	}
	return withoutMetadata(d.Body)
}

func prepareWebhook(d Draft) (json.RawMessage, error) {
	if err := realm.CheckWebhookName(d.ID); err != nil {
		return nil, err
	}
	if _, err := realm.DecodeWebhook(d.Body); err != nil {
		return nil, err
	}
	return withoutMetadata(d.Body)
}

func prepareProvider(d Draft) (json.RawMessage, error) {
	return realm.PrepareProviderForStorage(d.ID, d.Body, d.Stored)
}

func prepareClient(d Draft) (json.RawMessage, error) { return PrepareClient(d, time.Time{}) }

// PrepareClient is the Kind.Prepare of OAuth clients. If the draft changes the secret, the old one stays valid
// until oldSecretExpiry.
func PrepareClient(d Draft, oldSecretExpiry time.Time) (json.RawMessage, error) {
	w := settings.ClientWrite{Previous: d.Stored, OldSecretExpiry: oldSecretExpiry, NewID: uuid.New(), Now: d.Now}
	_, _ = rand.Read(w.Salt[:]) // crypto/rand.Read never fails
	body, err := settings.PrepareClientForStorage(d.ID, d.Body, w)
	if found := settings.IneffectiveInClient(body); err == nil && len(found) > 0 {
		d.Log.Warn("an OAuth client is saved with settings that have no effect", "application", d.ID, "settings", fmt.Sprint(found))
	}
	return body, err
}

// withoutMetadata removes the fields that the REST API adds to a document, such as _rev.
func withoutMetadata(body json.RawMessage) (json.RawMessage, error) {
	fields, err := amjson.Object(body)
	if err != nil {
		return nil, err
	}
	return amjson.MarshalWithoutMetadata(fields, false)
}
