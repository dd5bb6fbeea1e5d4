// Package outbound makes outbound HTTP requests with protection against server-side request forgery
// (SSRF). Realm administrators choose the URLs, which may also contain user input. Only the
// operator can allow requests to the member's own machine, link-local addresses or cloud metadata
// services.
//
// Scripts make synchronous requests through a [Client]. [Webhooks] notify other systems when a
// session ends. They make single attempts: the job queue stores and retries the calls.
//
// Webhook calls are built defensively. The host never contains session properties, and values
// substituted into the URL, body and headers are escaped for their context. Redirects are not
// followed, and response bodies are not read. TLS is required unless the host is listed, by the
// operator or in the global settings.
//
// All requests use a [Transport], which applies SSRF protection and the operator's forward [Proxy].
package outbound
