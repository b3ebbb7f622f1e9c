package process

// LocalAddress is the address of an actor system without remoting.
const LocalAddress = "nonhost"
