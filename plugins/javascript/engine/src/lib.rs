//! Runs a JavaScript transformation as an edgerelay plugin, with the QuickJS-ng engine.
//!
//! The host calls `init` twice. The first time, `input` is empty: the engine starts, and the host saves the memory for
//! all scripts. The second time, `input` is a script. The JavaScript files here have what scripts see besides the
//! language itself.

use rquickjs::{
    function::Func, promise::MaybePromise, qjs, Array, CatchResultExt, CaughtError, Context, Ctx, Error, Function,
    Module, Object, Persistent, Result, Runtime, Value,
};
use std::cell::RefCell;

mod host;
mod intl;
mod json;
mod sort;
mod web;

/// JavaScript may use this much of the module's stack, which has 1 MB. A call beyond it throws a RangeError.
const STACK_BYTES: usize = 256 << 10;

/// The garbage of a call is gone after it anyway, so it is only collected if there is much.
const GC_THRESHOLD: usize = 4 << 20;

struct Engine {
    context: Context,
    load: Persistent<Function<'static>>,
    run: Persistent<Function<'static>>,
    parse: Persistent<Function<'static>>,
    stringify: Persistent<Function<'static>>,
    explain: Persistent<Function<'static>>,
    /// The prototypes of objects and arrays.
    prototypes: [Persistent<Object<'static>>; 2],
}

thread_local!(static ENGINE: RefCell<Option<Engine>> = const { RefCell::new(None) });

/// Decisions of `transform`.
const OUTPUT: i32 = 1;
const DROP: i32 = 2;
const ERROR: i32 = 3;

#[no_mangle]
pub extern "C" fn edgerelay_abi_v1() {}

#[no_mangle]
pub extern "C" fn init() -> i32 {
    ENGINE.with_borrow_mut(|engine| {
        let Some(engine) = engine else {
            *engine = Some(start().expect("start the engine"));
            return 0;
        };
        let script = host::input(0);
        let done = engine.context.with(|ctx| {
            let done = engine.load_script(&ctx, script);
            engine.check(&ctx, done)
        });
        done.is_none().into()
    })
}

#[no_mangle]
pub extern "C" fn transform(length: usize) -> i32 {
    ENGINE.with_borrow(|engine| {
        let engine = engine.as_ref().expect("init comes first");
        engine.context.with(|ctx| {
            let decision = engine.call(&ctx, host::input(length));
            engine.check(&ctx, decision).unwrap_or(ERROR)
        })
    })
}

fn start() -> Result<Engine> {
    let runtime = Runtime::new()?;
    runtime.set_max_stack_size(STACK_BYTES);
    runtime.set_gc_threshold(GC_THRESHOLD);
    let context = Context::full(&runtime)?;
    context.clone().with(|ctx| {
        let functions = Object::new(ctx.clone())?;
        functions.set("meta", Func::from(|key: String| host::meta(&key)))?;
        functions.set("config", Func::from(host::config))?;
        functions.set("header", Func::from(|name: String| host::header(&name)))?;
        functions.set("setHeader", Func::from(|name: String, value: String| host::set_header(&name, &value)))?;
        functions.set("raw", Func::from(|kind: String, body: web::Bytes| host::raw(&kind, web::bytes(&body))))?;
        functions.set("setMethod", Func::from(|method: String| host::set_method(&method)))?;
        functions.set("setPath", Func::from(|path: String| host::set_path(&path)))?;
        functions.set("attemptAt", Func::from(host::attempt_at))?;
        functions.set("hasLongNumber", Func::from(json::has_long_number))?;
        functions.set("log", Func::from(|level: i32, line: String| host::log(level, &line)))?;
        functions.set("fail", Func::from(|reason: String| host::fail(&reason)))?;
        functions.set("random", Func::from(host::random))?;
        intl::install(&ctx)?;
        let web: Object = ctx.eval::<Function, _>(include_str!("web.js"))?.call((web::functions(&ctx)?,))?;
        let like_node: Function = ctx.eval(include_str!("like_node.js"))?;
        like_node.call::<_, ()>((web.get::<_, Function>("define")?, Func::from(sort::sort)))?;
        let prelude: Function = ctx.eval(include_str!("prelude.js"))?;
        let parts: Object = prelude.call((functions, web))?;
        let part = |name| parts.get::<_, Function>(name).map(|f| Persistent::save(&ctx, f));
        let plain = [Object::new(ctx.clone())?, Array::new(ctx.clone())?.into_object()];
        prepare_arenas(&ctx);
        Ok(Engine {
            context,
            load: part("load")?,
            run: part("run")?,
            parse: part("parse")?,
            stringify: part("stringify")?,
            explain: part("explain")?,
            prototypes: plain.map(|value| Persistent::save(&ctx, value.get_prototype().expect("it has one"))),
        })
    })
}

/// QuickJS takes small blocks from arenas of 4 KB, and frees an arena that is empty. This leaves nearly empty ones of
/// each size, so that a call doesn't have to create them, and changes fewer pages than if it filled scattered gaps.
fn prepare_arenas(ctx: &Ctx) {
    let ctx = ctx.as_raw().as_ptr();
    for size in (8..=248).step_by(8) {
        // SAFETY: the blocks are never used, and are freed at most once.
        let blocks: Vec<_> = (0..(16 << 10) / size).map(|_| unsafe { qjs::js_malloc(ctx, size as _) }).collect();
        for group in blocks.chunks((2 << 10) / size) {
            group[1..].iter().for_each(|block| unsafe { qjs::js_free(ctx, *block) });
        }
    }
}

impl Engine {
    /// Evaluates the script and remembers its transform function.
    fn load_script<'js>(&self, ctx: &Ctx<'js>, script: Vec<u8>) -> Result<()> {
        let (module, evaluated) = Module::declare(ctx.clone(), "transform.js", script)?.eval()?;
        evaluated.finish::<()>()?;
        self.load.clone().restore(ctx)?.call((module.namespace()?,))
    }

    /// Transforms an event and returns the decision.
    fn call<'js>(&self, ctx: &Ctx<'js>, body: Vec<u8>) -> Result<i32> {
        let event = match json::Reader::read(ctx, &body)? {
            Some(event) => event,
            None => self.parse.clone().restore(ctx)?.call((String::from_utf8_lossy(&body).as_ref(),))?,
        };
        let result: MaybePromise = self.run.clone().restore(ctx)?.call((event,))?;
        let result: Value = result.finish()?;
        if result.is_undefined() {
            return Ok(DROP);
        }
        if result.is_null() {
            return Ok(OUTPUT); // the host has the raw body already
        }
        let [object, array] = self.prototypes.clone();
        if let Some(json) = json::Writer::write(ctx, &[object.restore(ctx)?, array.restore(ctx)?], &result)? {
            host::output(&json);
            return Ok(OUTPUT);
        }
        let Some(json): Option<rquickjs::String> = self.stringify.clone().restore(ctx)?.call((result,))? else {
            host::fail("transform returned a value that JSON can't represent, such as a function");
            return Ok(ERROR);
        };
        host::output(json.to_cstring()?.as_bytes());
        Ok(OUTPUT)
    }

    /// Returns the value of a result. It gives an error to the host as the reason.
    fn check<'js, T>(&self, ctx: &Ctx<'js>, result: Result<T>) -> Option<T> {
        let thrown = match result.catch(ctx) {
            Ok(value) => return Some(value),
            Err(CaughtError::Error(Error::WouldBlock)) => {
                host::fail("the promise never settles: a script has no timers and no network");
                return None;
            }
            Err(CaughtError::Error(error)) => {
                host::fail(&error.to_string());
                return None;
            }
            Err(CaughtError::Exception(exception)) => exception.into_object().into_value(),
            Err(CaughtError::Value(value)) => value,
        };
        let reason = self.explain.clone().restore(ctx).and_then(|explain| explain.call::<_, String>((thrown,)));
        host::fail(reason.as_deref().unwrap_or("the script failed, and its error has no text"));
        None
    }
}
