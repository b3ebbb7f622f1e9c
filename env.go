package raftactor

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
)

// OptionsFromEnv returns the options in the environment: RAFTACTOR_DIR, RAFTACTOR_ID,
// RAFTACTOR_FOUNDERS, RAFTACTOR_JOIN, RAFTACTOR_ADDRESS, RAFTACTOR_LISTEN, RAFTACTOR_TLS and
// RAFTACTOR_INSECURE. An unknown variable with this prefix is an error.
func OptionsFromEnv() (o Options, err error) {
	const prefix = "RAFTACTOR_"
	var faults []error
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		// Kubernetes sets RAFTACTOR_SERVICE_HOST, RAFTACTOR_PORT and others for a service with this
		// name.
		isService := strings.Contains(name, "_SERVICE_") || strings.HasPrefix(name, prefix+"PORT")
		if !strings.HasPrefix(name, prefix) || value == "" || isService {
			continue
		}
		switch strings.TrimPrefix(name, prefix) {
		case "DIR":
			o.Dir = value
		case "ID":
			o.ID, err = strconv.ParseUint(value, 10, 64)
		case "FOUNDERS":
			o.Founders = value
		case "JOIN":
			o.Join = value
		case "ADDRESS":
			o.Address = value
		case "LISTEN":
			o.Listen = value
		case "TLS":
			o.TLS = value
		case "INSECURE":
			o.Insecure, err = strconv.ParseBool(value)
		default:
			err = errors.New("unknown variable")
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("%s=%s: %w", name, value, err))
			err = nil
		}
	}
	if len(faults) > 0 {
		return Options{}, fmt.Errorf("raftactor: invalid environment: %w", errors.Join(faults...))
	}
	return o, nil
}
