// Reads a JSON array of chains, and prints an array with the reason why crypto/x509 refuses each, or an empty string.
package main

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"log"
	"os"
	"strings"
)

type chain struct {
	Presented []string
	Trusted   []string
	Purpose   string
}

func verify(c chain) error {
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	if c.Purpose == "clientAuth" {
		options.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	}
	block, _ := pem.Decode([]byte(c.Presented[0]))
	leaf, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return err
	}
	options.Intermediates.AppendCertsFromPEM([]byte(strings.Join(c.Presented[1:], "")))
	options.Roots.AppendCertsFromPEM([]byte(strings.Join(c.Trusted, "")))
	_, err = leaf.Verify(options)
	return err
}

func main() {
	var chains []chain
	if err := json.NewDecoder(os.Stdin).Decode(&chains); err != nil {
		log.Fatal(err)
	}
	reasons := make([]string, len(chains))
	for at, c := range chains {
		if err := verify(c); err != nil {
			reasons[at] = err.Error()
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(reasons); err != nil {
		log.Fatal(err)
	}
}
