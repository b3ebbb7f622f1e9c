package codec

// These characters, called signs, begin the extended forms: the encodings of values that JSON
// cannot express. No sign can begin a JSON value, so an older member fails on them, and no ordinary
// value is mistaken for an extended form.
const (
	signStructure = '!' // a value's fields, in place of its marshal method's output
	signScalar    = '#' // a string that is not UTF-8, or a number that is not finite
	signPointer   = '&' // a pointer to a value that is encoded as null
	signReference = '*' // the value with the label that follows
	// signWhole precedes JSON that replaces a top-level protobuf message. No protobuf encoding
	// begins with it, because no message has a field 0.
	signWhole = 0
)
