// Package wire defines the JSON messages of PingAM's authentication protocol and of the rest of the
// REST API. Both the server and the client use it to encode and decode them.
//
// Encoders append to a slice that the caller owns, and write keys in PingAM's order. Decoders are
// strict where input could be ambiguous or abusive (duplicate keys, invalid UTF-8, wrong types,
// size, depth), and lenient where PingAM's clients vary (unknown keys, key order). The package also
// parses web origins, both from browsers and from configuration. It is pure: it uses no clock and
// no random source.
package wire
