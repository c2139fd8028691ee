package tcp

import "github.com/stalemate-io/stalemate/internal/toys/node"

// Protocol encodes messages in frames. A frame begins with its length, four bytes in
// big-endian order. The methods that parse a frame get it without the length. All methods
// must be safe for concurrent use.
type Protocol interface {
	// AppendRequest appends the frame of a node's request. The answer has the same id.
	AppendRequest(to []byte, id int32, from node.ID, m node.Message) ([]byte, error)
	// ParseRequest parses a request. After an error, the connection is closed.
	ParseRequest(frame []byte) (Request, error)
	// AppendResponse appends the frame of the answer to a request, or nothing if the
	// request has no answer.
	AppendResponse(to []byte, r Request, m node.Message) ([]byte, error)
	// ResponseID returns the id of the request that a frame answers.
	ResponseID(frame []byte) (int32, error)
	// ParseResponse parses an answer.
	ParseResponse(frame []byte) (node.Message, error)
}

// Request is a received request.
type Request struct {
	ID      int32
	From    node.ID
	Message node.Message
	// Answer, if not nil, is the frame of the answer. The machine does not see the request
	// then.
	Answer []byte
	// Context is passed to AppendResponse.
	Context any
}
