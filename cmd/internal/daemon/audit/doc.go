// Package audit writes the audit log in PingAM's format: one line of JSON per event, in the topics
// access, activity, authentication and config.
//
// Events have three sources. The REST API reports each request ([Trail.OnRequest] and
// [Trail.OnResponse]) and each configuration change ([Trail.LogConfigChange]). Logins report their
// start and the nodes that they run ([Trail.LogLoginStart] and [Trail.LogStep]). Sessions report
// their creation and end ([OpenSessionLog]). Both the API and logins report changes to users
// ([Trail.LogUserChange]).
//
// A [Trail] writes asynchronously, so a slow or full disk never blocks a login.
package audit
