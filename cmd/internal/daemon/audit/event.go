package audit

// Topic is a category of audit events. As in PingAM, each topic is written to a separate file.
type Topic string

// The audit topics, named as in PingAM.
const (
	Access         Topic = "access"
	Activity       Topic = "activity"
	Authentication Topic = "authentication"
	Config         Topic = "config"
)

// Event is one line of the audit log. The fields are in PingAM's order, and empty fields are
// omitted.
type Event struct {
	ID            string `json:"_id"`
	Timestamp     string `json:"timestamp"`
	Name          string `json:"eventName"`
	TransactionID string `json:"transactionId,omitempty"`
	// User is the universal ID of the user that the event is about. RunAs identifies the caller, if
	// the caller acted on another user.
	User        string   `json:"userId,omitempty"`
	TrackingIDs []string `json:"trackingIds,omitempty"`
	RunAs       string   `json:"runAs,omitempty"`
	ObjectID    string   `json:"objectId,omitempty"`

	Operation string   `json:"operation,omitempty"`
	Result    string   `json:"result,omitempty"`
	Principal []string `json:"principal,omitempty"`
	Entries   []Entry  `json:"entries,omitempty"`
	// Reason names the groups, the rule or the policies that have refused access to an application.
	Reason string `json:"reason,omitempty"`

	Before        map[string]any `json:"before,omitempty"`
	After         map[string]any `json:"after,omitempty"`
	ChangedFields []string       `json:"changedFields,omitempty"`

	Client   *Client   `json:"client,omitempty"`
	HTTP     *HTTP     `json:"http,omitempty"`
	Request  *Request  `json:"request,omitempty"`
	Response *Response `json:"response,omitempty"`

	Component string `json:"component,omitempty"`
	Realm     string `json:"realm,omitempty"`
	Topic     Topic  `json:"topic"`
}

// Entry is an element of the "entries" array of an authentication event.
type Entry struct {
	Info EntryInfo `json:"info"`
}

// EntryInfo describes the node that a login has completed, or the tree as a whole.
type EntryInfo struct {
	Tree        string         `json:"treeName"`
	DisplayName string         `json:"displayName,omitempty"`
	NodeType    string         `json:"nodeType,omitempty"`
	Node        string         `json:"nodeId,omitempty"`
	Outcome     string         `json:"nodeOutcome,omitempty"`
	Level       string         `json:"authLevel,omitempty"`
	Address     string         `json:"ipAddress,omitempty"`
	Extra       *FailureDetail `json:"nodeExtraLogging,omitempty"`
}

// FailureDetail explains why a node or a login failed.
type FailureDetail struct {
	// Reason is the failure message that PingAM would log. Cause is a more specific explanation for
	// operators.
	Reason string `json:"failureReason,omitempty"`
	Cause  string `json:"cause,omitempty"`
}

// Client identifies the sender of an audited HTTP request.
type Client struct {
	IP string `json:"ip"`
}

// HTTP is the "http" object of an access event. It never contains secrets.
type HTTP struct {
	Request HTTPRequest `json:"request"`
}

// HTTPRequest describes an audited request, with only the allowlisted headers and query parameters.
type HTTPRequest struct {
	Secure  bool                `json:"secure"`
	Method  string              `json:"method"`
	Path    string              `json:"path"`
	Query   map[string][]string `json:"queryParameters,omitempty"`
	Headers map[string][]string `json:"headers,omitempty"`
}

// Request names the protocol and operation of an audited request, such as CREST (PingAM's REST
// conventions) and READ.
type Request struct {
	Protocol  string `json:"protocol"`
	Operation string `json:"operation"`
}

// Response describes the result and duration of an audited request.
type Response struct {
	Status  string            `json:"status"`
	Code    string            `json:"statusCode"`
	Elapsed int64             `json:"elapsedTime"`
	Units   string            `json:"elapsedTimeUnits"`
	Detail  map[string]string `json:"detail,omitempty"`
}

const (
	resultSuccessful = "SUCCESSFUL"
	resultFailed     = "FAILED"
)
