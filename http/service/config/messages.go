package config

import (
	"context"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

func prepareEmailTemplate(d Draft) (json.RawMessage, error) {
	if err := mail.CheckTemplateName(d.ID); err != nil {
		return nil, err
	}
	if err := checkKnown("", DecodeObject(d.Body), DecodeObject(d.Stored), templateShape().Fields, true); err != nil {
		return nil, err
	}
	if _, err := mail.DecodeTemplate(d.Body); err != nil {
		return nil, err
	}
	return withoutMetadata(d.Body, false)
}

// templateShape is lenient, because the templates of PingIDM have more fields.
func templateShape() *Shape {
	shape := newShape(map[string]string{
		"enabled": "If false, the email is not sent.", "from": "The sender, instead of mail.from.",
		"defaultLocale": "The language for recipients without a translation.", "mimeType": "text/html or text/plain.",
		"subject": "The subject, by language.", "message": "The body, by language.", "html": "The body, if there is no message.",
		"branded": "Sends a plain text template with the realm's branding.", "button": "The label of a branded email's button, by language.",
	})
	shape.Lenient = true
	return shape
}

func templateForm() Form {
	return Form{Section: "emailTemplate", Suffix: ".emailTemplate.json", Key: "emailTemplates", Shape: templateShape}
}

// prepareWebhook takes a header whose value is null from the stored webhook, unless that had another origin.
func prepareWebhook(d Draft) (json.RawMessage, error) {
	if err := realm.CheckWebhookName(d.ID); err != nil {
		return nil, err
	}
	w, err := realm.DecodeWebhook(d.Body)
	if err != nil {
		return nil, err
	}
	fields := DecodeObject(d.Body)
	if err := checkKnown("", fields, DecodeObject(d.Stored), webhookShape().Fields, true); err != nil {
		return nil, err
	}
	stored, _ := realm.DecodeWebhook(d.Stored) // a new webhook has no headers
	headers, _ := fields["headers"].(Object)
	for name, value := range headers {
		switch secret, isStored := stored.Headers[name]; {
		case value != nil:
		case isStored && realm.WebOrigin(stored.URL) == realm.WebOrigin(w.URL):
			headers[name] = secret
		default:
			delete(headers, name)
			d.Warn("its header " + name + " has no value, and is not sent")
		}
	}
	return withoutMetadata(EncodeValue(fields), false)
}

// checkWebhooks refuses the webhooks that the server would not call with the settings after the change.
func checkWebhooks(ctx context.Context, tx *Tx, writes []Write) (refusals Refusals, err error) {
	layers, err := tx.service.Layers(ctx, tx, realm.Root)
	if err != nil {
		return nil, err
	}
	effective, _ := layers.Settings() // an invalid value does not affect the others
	for _, w := range writes {
		webhook, err := realm.DecodeWebhook(w.After)
		if err != nil { // it is being deleted
			continue
		}
		if err := tx.service.CheckWebhook(webhook, effective.WebhookHTTPHosts); err != nil {
			refusals.add(w, &realm.SettingError{Attribute: "url", Detail: err.Error()})
		}
	}
	return refusals, nil
}

func minimizeWebhook(d realm.Document, _ Bodies) json.RawMessage {
	fields := selectFields(DecodeObject(d.Body), slices.Collect(maps.Keys(webhookShape().Fields))...)
	if fields["method"] == "POST" {
		delete(fields, "method")
	}
	return EncodeValue(fields)
}

// onlyPlaceholder matches a header's value that names a secret without containing one.
var onlyPlaceholder = regexp.MustCompile(`^(\w+ )?&\{[^{}|]+\}$`)

// redactWebhook treats the value of every header as a secret, except for media types and placeholders.
func redactWebhook(body []byte, _ *node.Registry, reveal bool) (_ json.RawMessage, secrets []string) {
	fields := DecodeObject(body)
	headers, _ := fields["headers"].(Object)
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		value, _ := headers[name].(string)
		if !reveal && !strings.EqualFold(name, "Content-Type") && !strings.EqualFold(name, "Accept") && !onlyPlaceholder.MatchString(value) {
			headers[name] = nil
			secrets = append(secrets, "header "+name)
		}
	}
	return EncodeValue(fields), secrets
}

func webhookShape() *Shape {
	return newShape(map[string]string{
		"url": "The http or https URL to call.", "method": "GET, POST or PUT.", "body": "The request's body.",
		"headers": "The request's headers. A value of null retains the stored one.",
	})
}

func webhookForm() Form {
	return Form{Section: "webhook", Suffix: ".webhook.json", Key: "webhooks", Shape: webhookShape}
}
