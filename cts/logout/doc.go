// Package logout notifies applications when a session ends (OpenID Connect Back-Channel Logout). It
// decides whom to notify and when to retry. Its caller signs and sends the logout tokens.
//
//	Service.Track           the token endpoint stores an AppSession for the ID token that it issues
//	Service.NotifySession   ending a session turns each of its AppSessions into a Notification
//	Service.NotifyUser      ending all of a user's sessions does that for all of the user's AppSessions
//	Service.NewHandler      the job queue delivers the Notifications
//
// All records are generic tokens in the replicated store, so a new leader continues where the old one
// stopped. Delivery is at least once: if the leader fails before it has recorded a delivery, the
// application gets a second logout token.
//
// A notification is stored before its session is deleted. A member that fails in between leaves a
// session whose logout was never acknowledged, and never an ended session without a notification.
//
// In a realm without a client that has a back-channel logout URI, the package writes nothing.
package logout
