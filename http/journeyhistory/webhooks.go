package journeyhistory

import (
	"cmp"
	"slices"

	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/internal/amjson"
)

// smtpGateway is the gateway of the nodes that send their codes by email.
const smtpGateway = "com.sun.identity.authentication.modules.hotp.DefaultSMSGatewayImpl"

// listWebhookCalls returns the webhooks that nodes call, sorted and without duplicates.
func listWebhookCalls(nodes map[tree.NodeID]tree.Config) (calls []changelog.WebhookCall) {
	for _, n := range nodes {
		if call := findWebhookCall(n); call.Webhook != "" && call.Webhook != smtpGateway && !slices.Contains(calls, call) {
			calls = append(calls, call)
		}
	}
	slices.SortFunc(calls, func(a, b changelog.WebhookCall) int {
		return cmp.Or(cmp.Compare(a.Webhook, b.Webhook), cmp.Compare(a.Event, b.Event))
	})
	return calls
}

func findWebhookCall(n tree.Config) (call changelog.WebhookCall) {
	switch tree.BaseType(n.Type) {
	case "RegisterLogoutWebhookNode":
		call.Event = changelog.WebhookLogout
		call.Webhook, _ = amjson.String(n.Attributes["webhookName"]) // validation reports another type
	case "OneTimePasswordSmsSenderNode", "OneTimePasswordSmtpSenderNode":
		call.Event = changelog.WebhookCode
		call.Webhook, _ = amjson.String(n.Attributes["smsGatewayImplementationClass"])
	case "PushAuthenticationSenderNode":
		call.Event = changelog.WebhookPush
		call.Webhook = "push"
	}
	return call
}
