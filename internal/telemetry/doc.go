// Package telemetry provides cheap instrumentation: latency histograms, and log rate limiters that
// stop remote clients from flooding the log.
package telemetry
