// Package wire contains the messages of package remoting, generated from packet.proto.
package wire
