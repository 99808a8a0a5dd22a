// races NAME [fixed]: three threads serve 40 requests each, 0 to 20 ms apart. Prints BUG if a promise breaks.
use std::collections::hash_map::RandomState;
use std::hash::BuildHasher;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::Mutex;
use std::{env, process, thread, time::Duration};

static USERS: AtomicUsize = AtomicUsize::new(0);
static NEXT_TICKET: AtomicUsize = AtomicUsize::new(0);
static TICKETS: Mutex<Vec<usize>> = Mutex::new(Vec::new());

fn bug(what: &str) {
    println!("BUG {what}");
    process::exit(1);
}

// A limit of one user is tested with a load, and then taken with an increment.
fn over_limit(fixed: bool) {
    if fixed {
        if USERS.compare_exchange(0, 1, SeqCst, SeqCst).is_err() {
            return;
        }
    } else if USERS.load(SeqCst) > 0 {
        return;
    } else if USERS.fetch_add(1, SeqCst) > 0 {
        bug("the limit is exceeded");
    }
    thread::sleep(Duration::from_millis(2));
    USERS.fetch_sub(1, SeqCst);
}

// A ticket is drawn before the lock of the list is taken.
fn out_of_order(fixed: bool) {
    let early = (!fixed).then(|| NEXT_TICKET.fetch_add(1, SeqCst));
    let mut tickets = TICKETS.lock().unwrap();
    let ticket = early.unwrap_or_else(|| NEXT_TICKET.fetch_add(1, SeqCst));
    if tickets.last() > Some(&ticket) {
        bug("the tickets are out of order");
    }
    tickets.push(ticket);
}

fn main() {
    let fixed = env::args().count() > 2;
    let serve = if env::args().nth(1).unwrap() == "over-limit" { over_limit } else { out_of_order };
    thread::scope(|scope| {
        for _ in 0..3 {
            scope.spawn(move || {
                let dice = RandomState::new();
                for request in 0..40 {
                    thread::sleep(Duration::from_micros(dice.hash_one(request) % 20000));
                    serve(fixed);
                }
            });
        }
    });
    println!("done");
}
