// Command mirror makes this host appear at a distance, without netem. It returns each IPv4 packet of the TUN device "mirror" after a
// delay, with the source and destination swapped, which changes no checksum. Each line of standard input sets the round trip
// in milliseconds, and is echoed once it is in effect.
package main

import (
	"fmt"
	"log"
	"slices"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

const maxQueuedPackets = 1 << 16

type packet struct {
	bytes   []byte
	arrived time.Time
}

var oneWay atomic.Int64

func openDevice() int {
	device, err := syscall.Open("/dev/net/tun", syscall.O_RDWR, 0)
	if err != nil {
		log.Fatal("cannot open /dev/net/tun: ", err)
	}
	var ifreq [40]byte
	copy(ifreq[:], "mirror")
	*(*uint16)(unsafe.Pointer(&ifreq[syscall.IFNAMSIZ])) = syscall.IFF_TUN | syscall.IFF_NO_PI
	if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(device), syscall.TUNSETIFF, uintptr(unsafe.Pointer(&ifreq))); errno != 0 {
		log.Fatal("cannot create a TUN device: ", errno)
	}
	return device
}

func receive(device int, queue chan<- packet) {
	buffer := make([]byte, 1<<16)
	for {
		size, err := syscall.Read(device, buffer)
		if err != nil {
			log.Fatal("cannot read a packet: ", err)
		}
		if buffer[0]>>4 == 4 {
			queue <- packet{slices.Concat(buffer[:12], buffer[16:20], buffer[12:16], buffer[20:size]), time.Now()}
		}
	}
}

func deliver(device int, queue <-chan packet) {
	for next := range queue {
		// time.Sleep may be a millisecond late.
		for due := next.arrived.Add(time.Duration(oneWay.Load())); time.Now().Before(due); {
			wait := syscall.NsecToTimespec(int64(time.Until(due)))
			syscall.Nanosleep(&wait, nil)
		}
		if _, err := syscall.Write(device, next.bytes); err != nil {
			log.Fatal("cannot deliver a packet: ", err)
		}
	}
}

func main() {
	device, queue := openDevice(), make(chan packet, maxQueuedPackets)
	go receive(device, queue)
	go deliver(device, queue)
	for {
		var roundTripMs int64
		if _, err := fmt.Scanln(&roundTripMs); err != nil {
			return
		}
		oneWay.Store(roundTripMs * int64(time.Millisecond) / 2)
		fmt.Println(roundTripMs)
	}
}
