package main

import (
	"bytes"
	crypto "crypto/rand"
	"embed"
	"hash/crc32"
	"math/rand/v2"
	"regexp"
	"sync"
)

// value returns the bytes of a put. They are random, like an encrypted object, unless --values asks for Kubernetes' objects.
// Those follow each other until the size is reached.
func value(size int) []byte {
	data := make([]byte, size)
	if hasObjects() {
		for filled := 0; filled < size; {
			filled += copy(data[filled:], object())
		}
	} else {
		crypto.Read(data)
	}
	return data
}

func hasObjects() bool { return textSetting("values", "random") == "kubernetes" }

// objectValue returns one whole object, or as many random bytes.
func objectValue() []byte {
	data := object()
	if !hasObjects() {
		crypto.Read(data)
	}
	return data
}

// The files are values that kube-apiserver 1.34.3 has stored: protobuf, with defaults and managed fields. Names are placeholders.
//
//go:embed objects
var objectFiles embed.FS

// applications is the number of deployments among which the objects are drawn. Those of one share their names, images and settings.
const applications = 1000

// A variable is a part of an object that differs within a real cluster. It is replaced by as many random characters.
type variable struct {
	pattern, alphabet string
	isOfApplication   bool
}

const letters, digits = "abcdefghijklmnopqrstuvwxyz", "0123456789"

var variables = []variable{
	{`(xnamespace|xapplication|xtemplatex|xtagxxx|xsettingvaluex+\d\d)`, letters, true},
	{`(XSETTINGNAME\d\d)`, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_", true},
	{`sha256:(\w{64})`, digits + "abcdef", true},
	{`(xpod\d|xnodex)|kube-api-access-(\w{5})`, letters + digits, false},
	{`containerd://(\w{64})|xpod\d\.(\w{16})|(\w{8})-(\w{4})-(\w{4})-(\w{4})-(\w{12})`, digits + "abcdef", false},
	{`10\.\d(\d\d\.\d{3}\.\d{3})`, digits, false},
	{`(x{64})`, "", false},                       // A secret's key, of any bytes.
	{`(?s)\x08(.{3}).[\x06\x07]\x10`, "", false}, // The low bytes of a timestamp.
}

type template struct {
	data  []byte
	holes []hole
}

// A hole is an occurrence of a variable. Holes of one object that have the same seed get the same characters.
type hole struct {
	variable
	from, to int
	seed     uint64
}

var templates = sync.OnceValue(func() (all []template) {
	for _, file := range must(objectFiles.ReadDir("objects")) {
		t := template{data: must(objectFiles.ReadFile("objects/" + file.Name()))}
		ascii := bytes.Clone(t.data) // Patterns would read other bytes as UTF-8.
		for i, b := range ascii {
			ascii[i] = min(b, 0x7f)
		}
		for _, v := range variables {
			for _, match := range regexp.MustCompile(v.pattern).FindAllSubmatchIndex(ascii, -1) {
				for i := 2; i < len(match); i += 2 {
					if from, to := match[i], match[i+1]; from >= 0 {
						t.holes = append(t.holes, hole{v, from, to, uint64(crc32.ChecksumIEEE(t.data[from:to]))})
					}
				}
			}
		}
		all = append(all, t)
	}
	return all
})

// object draws a pod, deployment, replica set, event, lease or secret. It has 0.5 to 7 kB, and 3.2 kB on average.
func object() []byte {
	t := templates()[rand.IntN(len(templates()))]
	data, application, instance := bytes.Clone(t.data), rand.Uint64N(applications), rand.Uint64()
	for _, h := range t.holes {
		source := rand.NewPCG(instance, h.seed)
		if h.isOfApplication {
			source.Seed(application, h.seed)
		}
		for i := h.from; i < h.to; i++ {
			if h.alphabet == "" {
				data[i] = byte(rand.Uint32())
			} else {
				data[i] = h.alphabet[source.Uint64()%uint64(len(h.alphabet))]
			}
		}
	}
	return data
}
