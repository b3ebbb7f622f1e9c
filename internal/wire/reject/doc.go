// Package reject builds the rejections of requests.
package reject
