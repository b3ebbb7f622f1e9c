package subprocess

import "net"

// FreeAddresses returns different addresses on loopback that are free now.
func FreeAddresses(count int) (all []string, err error) {
	for range count {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close() // all are held until the last is found
		all = append(all, l.Addr().String())
	}
	return all, nil
}
